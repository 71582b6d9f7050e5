//! Drafts a [written](super::written) scenario for the user to finish. Arguments that need more than a number or a string are left as null
//! pointers to fill in.

use super::interpreter::includes;
use crate::declarations::{Declared, Form, Function, MODULE, Parameter, Shape};

/// One thread for each of `calls`, on an object from `maker`. `comment` heads the file.
#[must_use]
pub fn draft(
    declared: &Declared,
    headers: &[String],
    maker: Option<&Function>,
    calls: [Option<&Function>; 2],
    comment: &[String],
) -> String {
    let of = &declared.spelling;
    let mut draft = Draft { of, globals: Vec::new() };
    let set_up = match maker.map(|maker| (maker, draft.call(maker))) {
        None if of == MODULE => String::new(),
        None => "    /* Point x to an object. */\n".to_owned(),
        Some((maker, call)) if maker.form == Form::Constructor || maker.result.points_to_subject() => format!("    x = {call};\n"),
        Some((maker, call)) if maker.parameters.iter().any(|parameter| parameter.of.points_to_subject()) => {
            format!("    static {of} object;\n    x = &object;\n    {call};\n")
        }
        Some((_, call)) => format!("    {call};\n"),
    };
    let [first, second] =
        calls.map(|function| function.map_or_else(|| "/* Make a call that leads there. */".to_owned(), |own| draft.call(own) + ";"));
    let object = if of == MODULE { String::new() } else { format!("static {of} *x;\n") };
    format!(
        "/* {} */\n{}\n{object}{}\nvoid set_up(void) {{\n{set_up}}}\n\nvoid thread_1(void) {{\n    {first}\n}}\n\n\
         void thread_2(void) {{\n    {second}\n}}\n\n/* Calls that show the state in the end. */\nvoid after(void) {{\n}}\n",
        comment.join("\n   ").replace("*/", "* /"),
        includes(headers),
        draft.globals.concat()
    )
}

struct Draft<'a> {
    /// The spelling of the type.
    of: &'a str,
    globals: Vec<String>,
}

impl Draft<'_> {
    fn call(&mut self, function: &Function) -> String {
        let needed = function.parameters.iter().take_while(|parameter| !parameter.has_default);
        let (name, arguments) = (&function.name, needed.map(|parameter| self.argument(parameter)).collect::<Vec<_>>().join(", "));
        match function.form {
            Form::Constructor => format!("new {}({arguments})", self.of),
            Form::Method | Form::Static => format!("x->{name}({arguments})"),
            Form::Free => format!("{name}({arguments})"),
        }
    }

    fn argument(&mut self, Parameter { of, is_output, .. }: &Parameter) -> String {
        let constant = match &of.shape {
            Shape::Subject => "*x",
            _ if of.points_to_subject() => "x",
            _ if *is_output => return format!("*{}", self.global(&of.spelling, "*")),
            Shape::Bool | Shape::Byte | Shape::Integer | Shape::Real | Shape::Dependent | Shape::Pack => "1",
            Shape::Enum(values) => return format!("({}){}", of.spelling, values.first().unwrap_or(&0)),
            Shape::Text => "\"a\"",
            Shape::Pointer { target, is_const: true } if target.spelling == "char" => "\"a\"",
            Shape::Pointer { target, .. } if target.points_to_subject() => "&x",
            Shape::Pointer { .. } | Shape::FunctionPointer { .. } => return self.global(&of.spelling, ""),
            Shape::Callable(_) | Shape::Owner(_) | Shape::Optional(_) | Shape::Sequence(_) | Shape::Pair(_) | Shape::Duration => {
                return format!("std::move({})", self.global(&of.spelling, ""));
            }
            _ => return format!("*{}", self.global(&of.spelling, "*")),
        };
        constant.to_owned()
    }

    fn global(&mut self, of: &str, star: &str) -> String {
        let name = format!("argument_{}", self.globals.len() + 1);
        let of = if of.contains("(*") || of.contains('[') { format!("__typeof__({of})") } else { of.to_owned() };
        self.globals.push(format!("static {of} {star}{name}; /* Give it a value in set_up. */\n").replace("* argument", "*argument"));
        name
    }
}
