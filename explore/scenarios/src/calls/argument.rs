//! The ways to write an argument for a parameter. The compiler decides later which of them it accepts.

use std::collections::{BTreeMap, BTreeSet};

use crate::declarations::{Function, Language, OPAQUE, Parameter, Shape, Type};
use crate::details::PureMethod;

/// Stands for the value in an argument's code.
pub const HOLE: &str = "$";

/// In the code of an argument that points to zeroed memory.
const ZEROED: &str = "calloc(8, ";
/// The code of a handle that the call cannot change. `support.h` has the macro.
const SHARED: &str = "API_SHARED($)";
/// Begins the code of a structure that the library may keep. `support.h` has the macro.
const GIVEN: &str = "API_GIVEN";
/// The codes of a handle whose own method is called.
pub(super) const RECEIVERS: [&str; 2] = ["$.", "$->"];

/// What scenarios are generated for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// To find bugs.
    Search,
    /// To compare two versions. They also read what the caller may no longer own, since the original shows whether it does.
    Comparison,
}

/// What the value of an argument means.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Domain {
    /// It has none.
    Fixed,
    /// A small number.
    Number,
    /// One of these numbers.
    Choice(Vec<i64>),
    /// One of a few constant strings, which are also relative paths.
    Name,
    /// A block of the heap for this call alone, with such a string in it.
    Item,
    /// Which callback.
    Callback,
    /// The result of an earlier call, of the type with this spelling.
    Handle(String),
    /// The object of the call.
    Object,
    /// A second object.
    Other,
}

/// One way to write an argument.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Argument {
    /// What its value means.
    pub domain: Domain,
    /// The expression, with [`HOLE`] for the value.
    pub code: String,
    /// If the expression initializes a variable, which is passed in its place: the variable's type.
    pub variable: Option<String>,
    /// What the call may store there.
    pub output: Option<Type>,
    /// The result and the parameters of the function that it needs.
    pub function: Option<(String, Vec<String>)>,
    /// The function of the library that it calls.
    pub supplier: Option<String>,
}

/// What the ways depend on.
#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    pub(super) language: Language,
    pub(super) purpose: Purpose,
    /// The types that some function returns.
    pub(super) handles: &'a BTreeSet<String>,
    /// As [`Declared::suppliers`](crate::declarations::Declared::suppliers).
    pub(super) suppliers: &'a [Function],
    /// As [`Details::interfaces`](crate::details::Details::interfaces).
    pub(super) interfaces: &'a BTreeMap<String, Vec<PureMethod>>,
}

impl Argument {
    pub(crate) fn new(domain: Domain, code: impl Into<String>) -> Self {
        Self { domain, code: code.into(), variable: None, output: None, function: None, supplier: None }
    }

    /// Whether with this value it is an object that no real caller might pass: zeroed memory, or a variable that ends with the call.
    pub(crate) fn is_made_up(&self, value: i64) -> bool {
        let is_object = |of: &Type| matches!(of.shape, Shape::Record { .. }) && !of.is_plain();
        !self.is_null(value) && self.output.as_ref().map_or(self.code.contains(ZEROED), is_object)
    }

    /// Whether with this value it is a null pointer in place of a structure.
    pub(crate) fn is_null(&self, value: i64) -> bool {
        value == 0 && self.code.trim_end_matches(')').ends_with("*)0")
    }

    /// Whether it is a handle that the call copies or only reads.
    pub(crate) fn is_shared(&self) -> bool {
        self.code == SHARED
    }

    /// Whether another thread may free it as soon as the call returns, so that it is read only after the threads.
    pub(crate) fn is_given(&self) -> bool {
        self.code.starts_with(GIVEN)
    }

    pub(super) fn within(self, wrap: impl Fn(&str) -> String) -> Self {
        Self { code: wrap(&self.code), ..self }
    }

    fn stored(self, of: &str, output: Option<&Type>) -> Self {
        Self { variable: Some(of.to_owned()), output: output.cloned(), ..self }
    }
}

/// Lists of arguments for one parameter, the likeliest first. Only a pack has other lengths than one.
pub(super) fn ways(context: Context<'_>, parameter: &Parameter) -> Vec<Vec<Argument>> {
    let of = &parameter.of;
    let single = match &of.shape {
        Shape::Pack => {
            let number = || Argument::new(Domain::Number, HOLE);
            return [
                vec![vec![number()], vec![], vec![number(), number()]],
                dependent().into_iter().skip(1).map(|one| vec![one]).collect(),
            ]
            .concat();
        }
        Shape::Dependent if parameter.is_output => {
            let number = Type { spelling: "int".to_owned(), shape: Shape::Integer };
            let callbacks = dependent().into_iter().filter(|way| way.domain == Domain::Callback).map(|way| way.stored("auto", None));
            [Argument::new(Domain::Fixed, "0").stored("int", Some(&number))].into_iter().chain(callbacks).collect()
        }
        Shape::Subject => vec![Argument::new(Domain::Other, "*$")],
        shape if context.handles.contains(&of.spelling) => {
            let is_changed = parameter.is_output || matches!(shape, Shape::Pointer { is_const: false, .. });
            vec![Argument::new(Domain::Handle(of.spelling.clone()), if is_changed { HOLE } else { SHARED })]
        }
        _ if let Some(mock) = mock(context, of) => vec![mock.within(|mock| format!("*{mock}"))],
        _ if parameter.is_output => {
            let empty = Argument::new(Domain::Fixed, "{}");
            let initial = if matches!(of.shape, Shape::Record { .. }) { values(context, of) } else { Vec::new() };
            [empty].into_iter().chain(initial).map(|value| value.stored(&of.spelling, Some(of))).collect()
        }
        _ => values(context, of),
    };
    single.into_iter().map(|one| vec![one]).collect()
}

fn dependent() -> Vec<Argument> {
    let callbacks = ["api_callback<void>{$}", "api_function<void, int>{$}", "api_function<void>{$}", "api_callback<bool>{$}"];
    let times = ["std::chrono::hours($)", "std::chrono::steady_clock::now() + std::chrono::hours($)"];
    let others = [Argument::new(Domain::Name, "std::string($)")].into_iter().chain(times.map(|code| Argument::new(Domain::Number, code)));
    [Argument::new(Domain::Number, HOLE)]
        .into_iter()
        .chain(callbacks.map(|code| Argument::new(Domain::Callback, code)))
        .chain(others)
        .collect()
}

pub(super) fn values(context: Context<'_>, of: &Type) -> Vec<Argument> {
    let (name, is_cxx) = (&of.spelling, context.language == Language::Cxx);
    let one = |domain, code: &str| vec![Argument::new(domain, code)];
    let inside = |inner: &Type, wrap: &dyn Fn(&str) -> String| -> Vec<Argument> {
        let plain = values(context, inner).into_iter().filter(|value| value.variable.is_none() && value.domain != Domain::Item);
        plain.map(|value| value.within(wrap)).collect()
    };
    match &of.shape {
        Shape::Bool => one(Domain::Choice(vec![0, 1]), if is_cxx { "bool($)" } else { HOLE }),
        Shape::Byte | Shape::Integer | Shape::Real if is_cxx && name != "int" => one(Domain::Number, &format!("({name})$")),
        Shape::Byte | Shape::Integer | Shape::Real => one(Domain::Number, HOLE),
        Shape::Enum(values) if !values.is_empty() => {
            one(Domain::Choice(values.clone()), &if is_cxx { format!("({name})$") } else { HOLE.into() })
        }
        Shape::Text => one(Domain::Name, HOLE),
        // Long, so that a timed wait is a wait.
        Shape::Duration => one(Domain::Number, &format!("std::chrono::duration_cast<{name}>(std::chrono::hours($))")),
        Shape::Pointer { target, is_const } => pointers(context, of, target, *is_const),
        Shape::FunctionPointer { result, parameters } => {
            vec![Argument { function: Some((result.clone(), parameters.clone())), ..Argument::new(Domain::Callback, HOLE) }]
        }
        Shape::Callable(result) => one(Domain::Callback, &format!("api_callback<{result}>{{$}}")),
        Shape::Owner(inner) if let Some(mock) = mock(context, inner) => vec![mock.within(|mock| format!("{name}({mock})"))],
        Shape::Owner(inner) => inside(inner, &|value| format!("{name}(new {}({value}))", inner.spelling)),
        Shape::Optional(inner) => inside(inner, &|value| format!("{name}({value})")),
        Shape::Sequence(element) => {
            [inside(element, &|value| format!("{name}{{{value}}}")), one(Domain::Fixed, &format!("{name}()"))].concat()
        }
        Shape::Pair(parts) => {
            let [first, second] = [0, 1].map(|at| inside(&parts[at], &str::to_owned).into_iter().next());
            let Some((first, second)) = first.zip(second) else { return Vec::new() };
            let constant = if second.domain == Domain::Name { "\"a\"" } else { "1" };
            let second = if second.domain == first.domain { second.code } else { second.code.replace(HOLE, constant) };
            vec![first.within(|first| format!("{name}({first}, {second})"))]
        }
        Shape::Record { is_complete: true, .. } if is_cxx => {
            let made = [
                // A literal must decay, as the interpreter's string does.
                (Domain::Name, "(+$)"),
                (Domain::Number, "{$}"),
                (Domain::Fixed, "()"),
                (Domain::Name, "($, $)"),
                (Domain::Name, "($, $, $)"),
            ];
            // A template of a signature is mostly the library's own `std::function`.
            let callbacks = [(Domain::Callback, "(api_callback<void>{$})"), (Domain::Callback, "(api_callback<int>{$})")];
            let ways = if name.contains('(') { [&callbacks[..], &made].concat() } else { [&made[..], &callbacks[..1]].concat() };
            ways.into_iter().map(|(domain, rest)| Argument::new(domain, format!("{name}{rest}"))).collect()
        }
        Shape::Record { is_complete: true, .. } => one(Domain::Fixed, &format!("({name}){{0}}")),
        Shape::Dependent => dependent(),
        _ => Vec::new(),
    }
}

/// A pointer to a new implementation of an abstract class, whose methods are callbacks. One that would have to make up an object ends the
/// execution without a verdict.
pub(super) fn mock(context: Context<'_>, of: &Type) -> Option<Argument> {
    let method = |PureMethod { declarator, result, has_plain_result }: &PureMethod| {
        let body = if *has_plain_result { format!("return api_called(api_number), ({result})0;") } else { "_exit(0);".to_owned() };
        format!("auto {declarator} noexcept -> {result} override {{ {body} }} ")
    };
    let (name, methods): (_, String) = (&of.spelling, context.interfaces.get(&of.spelling)?.iter().map(method).collect());
    // Only an original shows whether an implementation may call back in.
    let number = if context.purpose == Purpose::Comparison { "n" } else { "n % 2" };
    let class = format!("struct mock : {name} {{ int api_number; mock(int n) : api_number({number}) {{}} {methods}}};");
    Some(Argument::new(Domain::Callback, format!("[](int n) -> {name} * {{ {class} return new mock(n); }}({HOLE})")))
}

/// A new structure of another type, from the factory with the fewest parameters among those that need only constants. If nothing else
/// can make one, a search also passes null pointers.
fn supplied(context: Context<'_>, of: &Type) -> Option<Argument> {
    const OUTPUT: &str = "&made";
    let is_wanted = |given: &Type| given.target().is_some_and(|given| given.spelling == of.spelling);
    let is_last_resort = context.purpose == Purpose::Search && matches!(of.shape, Shape::Record { is_complete: false, .. });
    let constant = |parameter: &Parameter| match &parameter.of.shape {
        Shape::Bool | Shape::Byte | Shape::Integer | Shape::Real => Some("1"),
        Shape::Pointer { target, is_const: true } if target.shape == Shape::Byte => Some("\"a\""),
        Shape::Pointer { target, .. } if is_wanted(target) => is_last_resort.then_some(OUTPUT),
        Shape::Pointer { .. } | Shape::FunctionPointer { .. } | Shape::Enum(_) => is_last_resort.then_some("0"),
        _ => None,
    };
    let call = |supplier: &Function| {
        let constants: Vec<_> = supplier.parameters.iter().map(constant).collect::<Option<_>>()?;
        let (call, stores) = (format!("{}({})", supplier.name, constants.join(", ")), constants.contains(&OUTPUT));
        let code = if stores { format!("({{ {} *made = 0; {call}; made; }})", of.spelling) } else { call };
        // Among the guesses the first counts: a header declares a factory before a destructor or a getter of the same signature.
        let rank = if stores || constants.contains(&"0") { usize::MAX } else { constants.len() };
        Some((rank, Argument { supplier: Some(supplier.name.clone()), ..Argument::new(Domain::Fixed, code) }))
    };
    let fitting = context.suppliers.iter().filter(|supplier| supplier.given().any(is_wanted));
    fitting.filter_map(call).min_by_key(|(rank, _)| *rank).map(|(_, argument)| argument)
}

/// The code of a pointer to a new C structure, if `value` has code for any of its fields. The others are zero.
pub(super) fn filled(of: &Type, value: impl Fn(&Shape) -> Option<&'static str>) -> Option<String> {
    let Shape::Record { fields, .. } = &of.shape else { return None };
    let set = |(name, of): &(String, Type)| Some(format!("made->{name} = ({}){}; ", of.spelling, value(&of.shape)?));
    let fields: String = fields.iter().filter_map(set).collect();
    (!fields.is_empty()).then(|| format!("({{ {} *made = {ZEROED}sizeof *made); {fields}made; }})", of.spelling))
}

/// The code that passes an object as this pointer or handle.
pub(super) fn as_pointer(of: &Type, code: &str) -> String {
    let is_opaque = std::iter::successors(Some(of), |of| of.target()).any(|of| of.spelling == OPAQUE);
    if is_opaque { format!("({}){code}", of.spelling) } else { code.to_owned() }
}

fn pointers(context: Context<'_>, of: &Type, target: &Type, is_const: bool) -> Vec<Argument> {
    let (name, is_cxx) = (&of.spelling, context.language == Language::Cxx);
    let cast =
        |domain| vec![Argument::new(domain, if is_cxx || target.shape == Shape::Byte { format!("({name})$") } else { HOLE.to_owned() })];
    // The library may keep the pointer, or take it for an array with a small length.
    let zeroed = || Argument::new(Domain::Fixed, format!("({name}){ZEROED}sizeof({}))", target.spelling));
    match &target.shape {
        Shape::Subject => vec![Argument::new(Domain::Other, as_pointer(of, HOLE))],
        Shape::Byte if is_const && target.spelling == "char" => vec![Argument::new(Domain::Name, HOLE)],
        Shape::Void | Shape::Byte if !is_const && context.purpose == Purpose::Comparison => {
            cast(Domain::Item).into_iter().map(|item| item.stored(name, Some(&Type::contents()))).collect()
        }
        Shape::Void | Shape::Byte => cast(if is_const { Domain::Name } else { Domain::Item }),
        Shape::Record { .. } if let Some(handle) = context.handles.iter().find(|handle| name.strip_prefix("const ") == Some(handle)) => {
            vec![Argument::new(Domain::Handle(handle.clone()), SHARED)]
        }
        _ if let Some(mock) = mock(context, target) => vec![mock],
        Shape::Record { is_complete: false, .. } if !is_cxx => supplied(context, target).into_iter().collect(),
        Shape::Record { is_complete: false, .. } | Shape::Dependent | Shape::Other | Shape::Iterator => Vec::new(),
        Shape::Record { fields, .. } if target.is_plain() && context.purpose == Purpose::Comparison => {
            let new = if is_cxx { format!("new {}[8]()", target.spelling) } else { format!("{ZEROED}sizeof *made)") };
            let numbers = fields.iter().filter(|(_, field)| matches!(field.shape, Shape::Integer | Shape::Real));
            let filled: String = numbers.map(|(field, _)| format!("made->{field} = {HOLE}; ")).collect();
            // A field may be constant.
            let way = |(domain, filled)| Argument::new(domain, format!("({{ {} *made = {new}; {filled}made; }})", target.spelling));
            [(Domain::Number, &*filled), (Domain::Fixed, "")].map(|own| way(own).stored(name, Some(of))).into()
        }
        Shape::Record { .. } if is_cxx => {
            ["", "1", "\"a\""].map(|given| Argument::new(Domain::Fixed, format!("new {}({given})", target.spelling))).into()
        }
        Shape::Text | Shape::Sequence(_) | Shape::Optional(_) | Shape::Owner(_) | Shape::Pair(_) | Shape::Callable(_) => {
            vec![Argument::new(Domain::Fixed, format!("new {}()", target.spelling)).stored(name, Some(of).filter(|_| !is_const))]
        }
        Shape::Record { .. } => {
            let task = filled(target, |field| matches!(field, Shape::FunctionPointer { .. }).then_some("($ % 2 ? api_g : api_f)"));
            let content = |field: &Shape| match field {
                Shape::Pointer { .. } => Some("api_block($)"),
                Shape::Record { .. } => None,
                _ => Some(HOLE),
            };
            let value =
                filled(target, content).filter(|_| target.is_plain()).map(|code| Argument::new(Domain::Number, format!("{GIVEN}({code})")));
            let value = value.map(|value| value.stored(name, Some(of).filter(|_| !is_const)));
            let task = task.map(|code| Argument::new(Domain::Callback, code)).or(value).filter(|_| context.purpose == Purpose::Search);
            supplied(context, target).into_iter().chain(task).chain([zeroed()]).collect()
        }
        _ => vec![zeroed().stored(name, Some(of).filter(|_| !is_const))],
    }
}
