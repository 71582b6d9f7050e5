//! The header that the interpreter and the plain tests of a type share: callbacks, and functions that print its results.

use std::fmt::Write;

use crate::calls::{Api, Argument, Operation};
use crate::declarations::{Language, MODULE_DEFINITION, Shape, Type};

/// The header's file name.
pub const SUPPORT_NAME: &str = "api_support.h";

/// The header's text.
#[must_use]
pub fn support(api: &Api) -> String {
    let awaits = format!("#define API_AWAITS_G {}\n", u8::from(api.operations.iter().any(Operation::awaits_callback)));
    let mut text = ["#ifndef API_SUPPORT\n#define API_SUPPORT\n", &awaits, include_str!("support.h"), MODULE_DEFINITION].concat();
    // Writing to a string cannot fail.
    for (number, (result, parameters)) in signatures(api).into_iter().enumerate() {
        let list: Vec<_> = parameters.iter().enumerate().map(|(at, of)| format!("__typeof__({of}) a{at}")).collect();
        let list = if list.is_empty() { "void".to_owned() } else { list.join(", ") };
        let end = if result == "void" { String::new() } else { format!(" static __typeof__({result}) zero; return zero;") };
        for callback in 0..4 {
            let _ =
                writeln!(text, "static __typeof__({result}) api_callback_{number}_{callback}({list}) {{ api_called({callback});{end} }}");
        }
    }
    for (number, of) in compounds(api).into_iter().enumerate() {
        let head = match api.language {
            Language::C => format!("static inline void api_show_{number}(char *out, {} value)", of.spelling),
            Language::Cxx => format!("template <class T> void api_show_{number}(char *out, const T &value)"),
        };
        let _ = writeln!(text, "{head} {{ {} }}", body(api, of));
    }
    text + "#endif\n"
}

/// The start of the names of the callbacks for an argument that is a function pointer. Their number follows.
pub(super) fn callbacks(api: &Api, argument: &Argument) -> Option<String> {
    let number = signatures(api).iter().position(|signature| Some(*signature) == argument.function.as_ref())?;
    Some(format!("api_callback_{number}_"))
}

/// The expression that appends a value to the text `out`, unless nothing of it can be compared.
pub(super) fn shown(api: &Api, of: &Type, out: &str, value: &str) -> Option<String> {
    Some(match &of.shape {
        Shape::Bool | Shape::Byte | Shape::Integer => format!("api_integer({out}, {value})"),
        Shape::Enum(_) => format!("api_integer({out}, (long long){value})"),
        Shape::Real => format!("api_real({out}, {value})"),
        Shape::Pointer { .. } => format!("api_pointer({out}, {value})"),
        _ => format!("api_show_{}({out}, {value})", compounds(api).iter().position(|known| *known == of)?),
    })
}

fn signatures(api: &Api) -> Vec<&(String, Vec<String>)> {
    let mut all: Vec<_> =
        api.operations.iter().flat_map(|operation| &operation.arguments).filter_map(|argument| argument.function.as_ref()).collect();
    all.sort();
    all.dedup();
    all
}

/// The types that need a function of their own, each after its parts.
fn compounds(api: &Api) -> Vec<&Type> {
    let mut all = Vec::new();
    for operation in &api.operations {
        let outputs = operation.arguments.iter().filter_map(|argument| argument.output.as_ref()).map(|of| of.target().unwrap_or(of));
        for of in operation.resolved.iter().map(|resolved| &resolved.result).chain(outputs) {
            collect(of, &mut all);
        }
    }
    all
}

/// Whether something of the type can be shown.
fn collect<'a>(of: &'a Type, all: &mut Vec<&'a Type>) -> bool {
    let has_function = match &of.shape {
        Shape::Bool | Shape::Byte | Shape::Integer | Shape::Enum(_) | Shape::Real | Shape::Pointer { .. } => return true,
        Shape::Text | Shape::Owner(_) => true,
        Shape::Optional(inner) | Shape::Sequence(inner) => collect(inner, all) | true,
        Shape::Pair(parts) => collect(&parts[0], all) | collect(&parts[1], all),
        Shape::Record { fields, .. } => fields.iter().fold(false, |any, (_, field)| collect(field, all) | any),
        _ => false,
    };
    if has_function && !all.contains(&of) {
        all.push(of);
    }
    has_function
}

fn body(api: &Api, of: &Type) -> String {
    let part = |of: &Type, value: &str| shown(api, of, "out", value).unwrap_or_else(|| literal("_"));
    match &of.shape {
        // Beside other threads the text may change or go.
        Shape::Text if *of == Type::contents() => {
            "api_pointer(out, value); if (value && api_observed) { api_text(out, \" to \"); api_text(out, (const char *)value); }"
                .to_owned()
        }
        Shape::Text => format!("{0}; api_text(out, std::string(value).c_str()); {0};", literal("\\\"")),
        Shape::Optional(inner) => format!("if (value) {}; else {};", part(inner, "*value"), literal("none")),
        Shape::Sequence(element) => {
            let each = format!("api_text(out, gap); gap = \" \"; {};", part(element, "element"));
            format!("const char *gap = \"\"; {}; for (const auto &element : value) {{ {each} }} {};", literal("["), literal("]"))
        }
        Shape::Pair(parts) => format!("{}; {}; {};", part(&parts[0], "value.first"), literal(":"), part(&parts[1], "value.second")),
        Shape::Record { fields, .. } => {
            let field = |(name, of): &(String, Type)| {
                let value = shown(api, of, "out", &format!("value.{name}"))?;
                let label = format!("api_text(out, start == first ? \"{name}=\" : \" {name}=\")");
                Some(format!("start = strlen(out); {label}; end = strlen(out); {value}; api_drop_empty(out, start, end); "))
            };
            let fields: String = fields.iter().filter_map(field).collect();
            format!("size_t first, start, end; {}; first = strlen(out); {fields}{};", literal("{"), literal("}"))
        }
        // Other threads may still change what a smart pointer points to.
        _ => "api_text(out, value ? \"pointer\" : \"null\");".to_owned(),
    }
}

fn literal(text: &str) -> String {
    format!("api_text(out, \"{text}\")")
}
