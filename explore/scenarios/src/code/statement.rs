//! One call as code. The interpreter and the plain test differ only in how they write values.

use super::support::{callbacks, shown};
use crate::calls::{Api, Argument, Callee, Domain, HOLE, Operation, Role};
use crate::declarations::{Language, OPAQUE, Type};
use crate::scenario::{Call, NAMES};

/// The parts of a call.
pub(super) struct Written {
    /// The statements that declare its variables.
    pub(super) variables: String,
    pub(super) expression: String,
    /// What it stores through its arguments: the type, and the expression that reads it.
    pub(super) outputs: Vec<(Type, String)>,
}

/// `value` writes the value of an argument, and variables end with `suffix`.
pub(super) fn written(operation: &Operation, object: &str, suffix: &str, value: impl Fn(usize, &Argument) -> String) -> Written {
    let (mut variables, mut outputs, mut arguments) = (String::new(), Vec::new(), Vec::new());
    for (at, argument) in operation.arguments.iter().enumerate() {
        let value = if argument.domain == Domain::Object { object.to_owned() } else { value(at, argument) };
        let code = if value.starts_with('"') { argument.without_choice() } else { argument.code.clone() }.replace(HOLE, &value);
        let Some(of) = &argument.variable else {
            arguments.push(code);
            continue;
        };
        let name = format!("out{at}{suffix}");
        let of = if of.contains(['(', '[']) { format!("__typeof__({of})") } else { of.clone() };
        variables += &if code == "{}" { format!("{of} {name}{{}}; ") } else { format!("{of} {name} = {code}; ") };
        let read =
            |of: &Type| if argument.is_given() { format!("api_observed ? *{name} : ({}){{0}}", of.spelling) } else { format!("*{name}") };
        outputs.extend(
            argument.output.iter().map(|of| of.target().map_or((of.clone(), name.clone()), |target| (target.clone(), read(target)))),
        );
        arguments.push(name);
    }
    let receiver = operation.is_of_handle().then(|| arguments.remove(0));
    let arguments = arguments.join(", ");
    let expression = match &operation.callee {
        Callee::Method(name) if let Some(receiver) = receiver => format!("{receiver}{name}({arguments})"),
        Callee::Method(name) if name == "operator()" => format!("(*{object})({arguments})"),
        Callee::Method(name) => format!("{object}->{name}({arguments})"),
        Callee::Function(name) => format!("{name}({arguments})"),
        Callee::Expression(code) if operation.role == Role::Delete => code.replace(HOLE, object),
        Callee::Expression(code) => code.clone(),
        Callee::Copied(set_up) => {
            variables.extend(set_up.namespaces.iter().map(|name| format!("using namespace {name};\n    ")));
            variables.extend(set_up.statements.iter().map(|statement| format!("{statement}\n    ")));
            set_up.object.clone()
        }
    };
    Written { variables, expression, outputs }
}

/// The statements that assign a new object to the variable `object`.
pub(super) fn making(api: &Api, operation: &Operation, written: &Written, object: &str) -> String {
    let Written { variables, expression, .. } = written;
    match operation.role {
        Role::Initialize => format!("{variables}{object} = ({0} *)calloc(1, sizeof({0})); {expression};", api.spelling),
        _ if operation.takes(&Domain::Object) => format!("{variables}{expression};"),
        _ if api.spelling == OPAQUE => format!("{variables}{object} = ({OPAQUE} *)({expression});"),
        Role::Lend if api.language == Language::Cxx && matches!(operation.callee, Callee::Function(_)) => {
            format!("{variables}{object} = api_object({expression});")
        }
        _ => format!("{variables}{object} = {expression};"),
    }
}

/// The statements that make a call, whose value is `result`, and print what it gives to `out`.
pub(super) fn showing(api: &Api, of: Option<&Type>, result: &str, outputs: &[(Type, String)], out: &str) -> String {
    let first = of.and_then(|of| shown(api, of, out, result));
    let mut text = first.as_ref().map_or_else(|| format!("(void)({result});"), |first| format!("{first};"));
    for (at, output) in outputs.iter().filter_map(|(of, value)| shown(api, of, out, value)).enumerate() {
        let gap = if at > 0 || first.is_some() { format!(" api_text({out}, \", \");") } else { String::new() };
        text += &format!("{gap} {output};");
    }
    text
}

/// The same for a call whose result is read but not compared.
pub(super) fn reading(api: &Api, of: Option<&Type>, written: &Written, out: &str) -> String {
    let read = of.and_then(|of| shown(api, of, "copy", &written.expression)).unwrap_or_else(|| written.expression.clone());
    format!("{{ char copy[API_TEXT] = \"\"; {} }}", showing(api, None, &read, &written.outputs, out))
}

/// The string that a value of an argument stands for, with its quotes.
pub(super) fn string(argument: &Argument, value: i64) -> String {
    let strings = argument.examples().map_or(NAMES, |[second, third]| [NAMES[0], second, third]);
    format!("\"{}\"", strings[usize::try_from(value).unwrap_or(0) % strings.len()])
}

/// The name of an object in a plain test.
pub(super) fn object_name(object: u8) -> &'static str {
    if object == 0 { "x" } else { "y" }
}

/// The value of an argument of a step, as a constant or a variable of a plain test.
pub(super) fn constant(api: &Api, call: &Call, at: usize, argument: &Argument) -> String {
    let value = call.values[at];
    match &argument.domain {
        Domain::Name => string(argument, value),
        Domain::Item => format!("api_item[{value}]"),
        Domain::Callback => format!("{}{value}", callbacks(api, argument).unwrap_or_default()),
        Domain::Handle(_) => format!("h{value}"),
        Domain::Other => object_name(1 - call.object).to_owned(),
        _ => value.to_string(),
    }
}
