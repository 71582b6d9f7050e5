//! From declarations to the operations that might compile.

use std::collections::BTreeSet;

use super::argument::{Argument, Context, Domain, HOLE, Purpose, RECEIVERS, as_pointer, filled, mock, values, ways};
use super::operation::{AWAIT, BLOCK, Callee, Operation, Role};
use crate::declarations::{Declared, Form, Function, Language, MODULE, Parameter, Shape, Type};
use crate::details::Details;
use crate::rules::{Mark, Rules};
use crate::set_up::SetUp;

/// So many ways to call one function are tried.
const MOST_WAYS: usize = 32;
/// The interpreter passes so many values.
const MOST_ARGUMENTS: usize = 12;

/// The ways to call one function, the likeliest first; or why there is none.
#[derive(Clone, Debug)]
pub struct Candidates {
    /// As [`Operation::name`].
    pub name: String,
    /// Whether it is a function of the API, which a report names if it is left out.
    pub is_declared: bool,
    /// Never empty.
    pub ways: Result<Vec<Operation>, String>,
}

/// The candidates for each function of the type with this name.
#[must_use]
pub fn candidates(
    purpose: Purpose,
    name: &str,
    (declared, details): (&Declared, &Details),
    language: Language,
    rules: &Rules,
    set_ups: &[SetUp],
) -> Vec<Candidates> {
    let handles = handles(declared, purpose);
    let context = Context { language, purpose, handles: &handles, suppliers: &declared.suppliers, interfaces: &details.interfaces };
    let single = |way: Operation, is_declared| Candidates { name: way.name.clone(), is_declared, ways: Ok(vec![way]) };
    let own = |role, code: String| single(Operation::new(name, "", role, Callee::Expression(code)), true);
    let factory = rules.of(name).find_map(|rule| rule.factory.clone());
    let mut all = Vec::new();
    for function in &declared.functions {
        let name = match function.form {
            Form::Constructor => name.to_owned(),
            Form::Method | Form::Static => format!("{name}::{}", function.name),
            Form::Free if function.name.starts_with("operator") => format!("{name}::{}", function.name),
            Form::Free => function.name.clone(),
        };
        for role in roles(function, declared, purpose).into_iter().filter(|role| factory.is_none() || *role == Role::Call) {
            let ways = if rules.marks(&name, Mark::Skip) && function.form != Form::Constructor {
                Err("atomfix.toml skips it".to_owned())
            } else {
                operations(context, (&name, role), function, declared, rules)
            };
            all.push(Candidates { name: name.clone(), is_declared: true, ways });
        }
    }
    let is_class = declared.functions.iter().any(|function| function.form != Form::Free);
    let makes = |role| all.iter().any(|one: &Candidates| one.ways.iter().flatten().any(|way| way.role == role));
    let set_ups = if factory.is_some() { &[] } else { set_ups };
    match factory {
        Some(code) if language == Language::Cxx => all.push(own(Role::Lend, format!("api_object({code})"))),
        Some(code) => all.push(own(Role::Lend, code)),
        None if let Some(mock) = mock(context, &declared.subject).filter(|_| purpose == Purpose::Search && !has_factory(declared)) => {
            all.push(own(Role::Lend, mock.code.replace(HOLE, "1")));
        }
        None if is_class && !declared.functions.iter().any(needs_no_argument) => {
            all.push(own(Role::Make, format!("new {}()", declared.spelling)));
        }
        None if !is_class && !makes(Role::Make) && is_complete(&declared.subject) => all.push(own(Role::Lend, zeroed(declared))),
        None => {}
    }
    if is_class {
        let destructor = format!("{name}::~{}", name.rsplit("::").next().unwrap_or(name));
        all.push(single(Operation::new(&destructor, "", Role::Delete, Callee::Expression(format!("delete {HOLE}"))), false));
    }
    if purpose == Purpose::Search {
        all.extend(with_blocks(declared, &all));
        all.extend(of_handles(context, (declared, details), rules));
        let takes_callback = all
            .iter()
            .flat_map(|one| one.ways.iter().flatten())
            .any(|way| way.takes(&Domain::Callback) || way.arguments.iter().any(|own| own.code.contains("api_g")));
        all.extend(takes_callback.then(|| single(Operation::new(AWAIT, "", Role::Call, Callee::Function(AWAIT.to_owned())), false)));
    }
    // Last, since a syntax error may spoil the lines behind it.
    all.extend(set_ups.iter().map(|set_up| single(Operation::new(name, &set_up.place, Role::Lend, Callee::Copied(set_up.clone())), false)));
    all
}

fn has_factory(declared: &Declared) -> bool {
    let mut functions = declared.functions.iter().filter(|function| function.form != Form::Constructor);
    functions.any(|function| matches!(roles(function, declared, Purpose::Search)[..], [Role::Make | Role::Lend, ..]))
}

/// If the type gives out blocks of memory, the calls that take one block get such a one too.
fn with_blocks(declared: &Declared, all: &[Candidates]) -> Vec<Candidates> {
    let allocates = |function: &Function| {
        let mut taken = function.parameters.iter().filter_map(|parameter| parameter.of.target());
        function.result.spelling == BLOCK && !function.result.points_to_subject() && taken.all(|of| of.shape == Shape::Subject)
    };
    let with_block = |one: &Candidates| {
        let mut way = one.ways.as_ref().ok()?.first().filter(|way| way.role == Role::Call && !way.takes(&Domain::Callback))?.clone();
        let [item] = &mut Vec::from_iter(way.arguments.iter_mut().filter(|own| own.domain == Domain::Item))[..] else { return None };
        item.domain = Domain::Handle(BLOCK.to_owned());
        Some(Candidates { name: one.name.clone(), is_declared: false, ways: Ok(vec![way]) })
    };
    if declared.functions.iter().any(allocates) { all.iter().filter_map(with_block).collect() } else { Vec::new() }
}

/// The methods of the objects that the type returns, such as `disconnect` of a connection.
fn of_handles(context: Context<'_>, (declared, details): (&Declared, &Details), rules: &Rules) -> Vec<Candidates> {
    let mut all = Vec::new();
    for (handle, (class, methods)) in details.returned.iter().filter(|(handle, _)| context.handles.contains(*handle)) {
        let is_value =
            declared.functions.iter().any(|own| own.result.spelling == *handle && matches!(own.result.shape, Shape::Record { .. }));
        let receiver = Argument::new(Domain::Handle(handle.clone()), RECEIVERS[usize::from(!is_value)]);
        for method in methods.iter().filter(|method| method.parameters.len() < MOST_ARGUMENTS - 1) {
            let name = format!("{class}::{}", method.name);
            let mut ways = operations(context, (&name, Role::Call), method, declared, rules);
            ways.iter_mut().flatten().for_each(|way| way.arguments.insert(0, receiver.clone()));
            all.extend((!rules.marks(&name, Mark::Skip) && !rules.marks(class, Mark::Skip)).then_some(Candidates {
                name,
                is_declared: false,
                ways,
            }));
        }
    }
    all
}

/// Keeps the functions that a search of a module calls: those that need no structure but one that another of them returns.
pub fn keep_without_object(declared: &mut Declared) {
    let handles = handles(declared, Purpose::Search);
    let is_object = |of: &Type| {
        of.target().is_some_and(|target| matches!(target.shape, Shape::Record { .. }))
            && !handles.contains(of.spelling.trim_start_matches("const "))
    };
    declared.functions.retain(|function| !function.parameters.iter().any(|parameter| is_object(&parameter.of)));
}

/// libclang may not list a default constructor.
fn needs_no_argument(function: &Function) -> bool {
    function.form == Form::Constructor && function.parameters.iter().all(|parameter| parameter.has_default)
}

fn is_complete(of: &Type) -> bool {
    matches!(of.shape, Shape::Record { is_complete: true, .. })
}

fn zeroed(declared: &Declared) -> String {
    format!("({0} *)calloc(1, sizeof({0}))", declared.spelling)
}

/// The classes, and pointers to them, that functions return and that have no meaning of their own.
fn handles(declared: &Declared, purpose: Purpose) -> BTreeSet<String> {
    let is_handle = |of: &&Type| match &of.shape {
        Shape::Record { .. } => true,
        Shape::Pointer { target, .. } | Shape::Owner(target) => matches!(target.shape, Shape::Record { .. }),
        _ => false,
    };
    let results = declared
        .functions
        .iter()
        .filter(|function| declared.spelling == MODULE || function.form == Form::Method || object_at(function).is_some());
    // A structure that a function also takes by value, and whose fields say all, is a value. A template's result is not known yet.
    let is_value = |of: &Type| matches!(&of.shape, Shape::Record { fields, .. } if !fields.is_empty() && fields.iter().all(|(_, field)| field.target().is_none()));
    let given = results.flat_map(|function| function.given().take(if purpose == Purpose::Search { usize::MAX } else { 1 }));
    given.filter(is_handle).filter(|of| !is_value(of)).map(|of| of.spelling.clone()).collect()
}

fn object_at(function: &Function) -> Option<usize> {
    let is_object = |parameter: &Parameter| parameter.of.shape == Shape::Subject || parameter.of.points_to_subject();
    function.parameters.iter().position(is_object).filter(|_| matches!(function.form, Form::Free | Form::Static))
}

fn output_at(function: &Function) -> Option<usize> {
    function.parameters.iter().position(|parameter| parameter.of.target().is_some_and(Type::points_to_subject))
}

fn roles(function: &Function, declared: &Declared, purpose: Purpose) -> Vec<Role> {
    let result = &function.result;
    let is_smart = matches!(&result.shape, Shape::Owner(inner) if inner.shape == Shape::Subject);
    let has_factory = || declared.functions.iter().any(|other| other.given().any(Type::points_to_subject) && object_at(other).is_none());
    match (function.form, object_at(function)) {
        _ if declared.spelling == MODULE => vec![Role::Call, Role::Initialize],
        (Form::Constructor, _) if function.parameters.iter().any(|parameter| parameter.of.shape == Shape::Subject) => vec![],
        (Form::Constructor, _) => vec![Role::Make],
        (Form::Method, _) => vec![Role::Call],
        (Form::Free, Some(at)) if is_complete(&declared.subject) && function.parameters[at].of.points_to_subject() && !has_factory() => {
            vec![Role::Call, Role::Initialize]
        }
        (_, Some(_)) => vec![Role::Call],
        // A destructor may clear its caller's pointer.
        (Form::Free, None) if output_at(function) == Some(0) && purpose == Purpose::Search => vec![Role::Make, Role::Delete],
        (Form::Free, None)
            if result.points_to_subject()
                || output_at(function) == Some(0)
                || output_at(function).is_some_and(|at| at + 1 == function.parameters.len()) =>
        {
            vec![Role::Make]
        }
        (_, None) if result.points_to_subject() || is_smart || result.shape == Shape::Subject => vec![Role::Lend],
        (Form::Static, None) if purpose == Purpose::Search && output_at(function).is_none() => vec![Role::Call],
        (Form::Static, None) if purpose == Purpose::Search => vec![Role::Make],
        (_, None) => vec![],
    }
}

fn operations(
    context: Context<'_>,
    (name, role): (&str, Role),
    function: &Function,
    declared: &Declared,
    rules: &Rules,
) -> Result<Vec<Operation>, String> {
    if function.result.shape == Shape::Iterator || function.parameters.iter().any(|parameter| parameter.of.shape == Shape::Iterator) {
        return Err("it uses iterators".to_owned());
    }
    // The name is the standard's, for a form of assignment.
    if function.name.rsplit("::").next() == Some("swap") && function.parameters.iter().all(|parameter| parameter.of.shape == Shape::Subject)
    {
        return Err("it assigns the whole object".to_owned());
    }
    let mut lists: Vec<Vec<Argument>> = vec![Vec::new()];
    for (at, parameter) in function.parameters.iter().enumerate() {
        // A default size is rarely small enough for a container to fill up, and the other value of a flag selects other code.
        let is_varied = match parameter.of.shape {
            Shape::Integer => role != Role::Call && !function.parameters[..at].iter().any(|earlier| earlier.has_default),
            Shape::Bool | Shape::Enum(_) => role == Role::Call,
            _ => false,
        };
        if parameter.has_default && !is_varied {
            break;
        }
        let ways = match () {
            () if Some(at) == object_at(function) => {
                let code = if parameter.of.points_to_subject() { as_pointer(&parameter.of, HOLE) } else { "*$".to_owned() };
                vec![vec![Argument::new(Domain::Object, code)]]
            }
            () if matches!(role, Role::Make | Role::Delete) && Some(at) == output_at(function) => {
                vec![vec![Argument::new(Domain::Object, as_pointer(&parameter.of, "&$"))]]
            }
            () if role == Role::Call => ways(context, parameter),
            () => of_maker(context, parameter),
        };
        if ways.is_empty() {
            return Err(format!("no value of `{}` can be made", parameter.of.spelling));
        }
        // By the sum of their ranks, so that the limit does not cost one parameter all its later ways.
        let mut longer: Vec<_> = lists
            .iter()
            .enumerate()
            .flat_map(|(i, list)| ways.iter().enumerate().map(move |(j, way)| (i + j, [&list[..], way].concat())))
            .collect();
        longer.sort_by_key(|(rank, _)| *rank);
        lists = longer.into_iter().map(|(_, list)| list).take(MOST_WAYS).collect();
    }
    lists.retain(|list| list.len() <= MOST_ARGUMENTS);
    if let Some(rule) = rules.of(name).find(|rule| !rule.values.is_empty()) {
        let numbers = lists.iter_mut().flatten().filter(|argument| argument.domain == Domain::Number);
        numbers.for_each(|argument| argument.domain = Domain::Choice(rule.values.clone()));
    }
    let written = |suffix: &str| match function.form {
        Form::Constructor => Callee::Function(format!("new {}", declared.spelling)),
        Form::Method => Callee::Method(format!("{}{suffix}", function.name)),
        Form::Static => Callee::Function(format!("{}::{}{suffix}", declared.spelling, function.name)),
        Form::Free => Callee::Function(format!("{}{suffix}", function.name)),
    };
    let is_named = function.form != Form::Constructor && !function.name.starts_with("operator");
    let suffixes: &[&str] = if function.is_template && is_named { &["", "<int>"] } else { &[""] };
    let make = |suffix, list: &Vec<Argument>| Operation {
        arguments: list.clone(),
        ..Operation::new(name, &function.place, role, written(suffix))
    };
    let all: Vec<_> = suffixes.iter().flat_map(|suffix| lists.iter().map(|list| make(suffix, list))).collect();
    if all.is_empty() { Err("it has too many parameters".to_owned()) } else { Ok(all) }
}

/// Before the first object there are no handles. Settings and allocators are mostly optional, so null is a further value there.
fn of_maker(context: Context<'_>, parameter: &Parameter) -> Vec<Vec<Argument>> {
    let (of, none, is_search) = (&parameter.of, BTreeSet::new(), context.purpose == Purpose::Search);
    let mut ways = ways(Context { handles: if is_search { &none } else { context.handles }, ..context }, parameter);
    ways.retain(|way| way.iter().all(|argument| !matches!(argument.domain, Domain::Handle(_) | Domain::Other)));
    if is_search && parameter.is_output && matches!(of.shape, Shape::Record { .. }) && !context.interfaces.contains_key(&of.spelling) {
        // The object may keep the reference.
        return values(context, of).into_iter().map(|value| vec![value.within(|value| format!("*new {value}"))]).collect();
    }
    let Some(target) = of.target().filter(|target| matches!(target.shape, Shape::Record { .. } | Shape::Subject | Shape::Other)) else {
        return ways;
    };
    let (null, is_c) = (format!("({})0", of.spelling), context.language == Language::C);
    let setting = |field: &Shape| match field {
        Shape::Integer | Shape::Real => Some("($ / 2)"),
        Shape::Pointer { target, is_const: true } if target.shape == Shape::Byte => Some("\"a\""),
        Shape::FunctionPointer { result, .. } if !result.ends_with('*') => Some("api_g"),
        _ => None,
    };
    let mut all = Vec::new();
    for value in ways.into_iter().flatten().filter(|value| !is_c || value.domain != Domain::Callback && !value.is_given()) {
        let code = format!("({HOLE} ? {} : {null})", value.code);
        if let Some(settings) = filled(target, setting).filter(|_| is_search && is_c && value.supplier.is_none()) {
            all.push(Argument::new(Domain::Choice(vec![0, 1, 4, 3, 2]), format!("({HOLE} > 1 ? {settings} : {code})")));
        }
        all.push(Argument { domain: Domain::Choice(vec![0, 1]), code, ..value });
    }
    all.into_iter().chain([Argument::new(Domain::Fixed, null)]).map(|one| vec![one]).collect()
}
