//! Splits a function into one that locks and one, `NAME_locked`, that expects its caller to.

use super::idiom::{Idiom, Operation};
use crate::evidence::code::Code;
use crate::facts::Shape;
use crate::syntax::declarations::{Variable, class_named, unused_name};
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::render::indented;
use crate::syntax::run::Run;

/// A function's definition, taken apart.
struct Parts<'a> {
    definition: Item<'a>,
    name: Item<'a>,
    body: Item<'a>,
    /// The name of the half that does not lock.
    inner: String,
    /// The call of that half.
    call: String,
}

impl<'a> Parts<'a> {
    fn of(code: &Code<'a>, definition: Item<'a>) -> Option<Self> {
        let is_cpp = code.points(definition.into()).first().is_none_or(|&(f, _)| code.is_cpp11(f));
        let (name, parameters) = (definition.function_name()?, definition.signature()?.field("parameters")?);
        let is_plain = name.text().chars().all(|c| c.is_alphanumeric() || c == '_') && !parameters.text().contains("...");
        // The arguments of a function template may not follow from those of the call; those of its class do.
        let is_template = definition.parent()?.is("template_declaration") && !name.parent()?.is("qualified_identifier");
        definition.field("type").filter(|_| is_plain && !is_template)?;
        let argument = |parameter: Item<'a>| {
            let own = *Variable::all_of(parameter).first()?;
            let is_moved = own.stars().contains("&&")
                || (own.stars().is_empty() && is_cpp && matches!(own.of_type().shape, Shape::Class | Shape::SmartPointer));
            Some(if is_moved { format!("std::move({})", own.name.text()) } else { own.name.text().to_owned() })
        };
        let arguments: Vec<String> =
            parameters.children().into_iter().filter(|item| item.text() != "void").map(argument).collect::<Option<_>>()?;
        let suffix = if name.text().contains(char::is_uppercase) { "Locked" } else { "_locked" };
        let inner = unused_name(&[definition.file], &format!("{}{suffix}", name.text()));
        Some(Self { definition, name, body: definition.field("body")?, call: format!("{inner}({})", arguments.join(", ")), inner })
    }

    /// From the start of a declaration of it to the end of its parameters and qualifiers, under the inner name.
    fn inner_head(&self, declaration: Item<'a>, name: Item<'a>) -> Option<String> {
        let (text, end) = (&declaration.file.text, declaration.signature()?.end());
        let rest = text[name.end()..end].replace(" override", "").replace(" final", "");
        let start = declaration.parent().filter(|parent| parent.is("template_declaration")).unwrap_or(declaration).start();
        Some(format!("{}{}{rest}", text[start..name.start()].replace("virtual ", ""), self.inner))
    }

    /// From the end of its signature to its opening brace.
    fn opening(&self) -> Option<&'a str> {
        Some(&self.definition.file.text[self.definition.signature()?.end()..=self.body.start()])
    }
}

/// The declaration of a local for what a function returns; `None` if that is nothing.
pub(crate) fn result_of(function: Item<'_>) -> Option<(String, String)> {
    let (written, signature) = (function.field("type")?, function.signature()?);
    let stars = &function.file.text[function.field("declarator")?.start()..signature.start()];
    let is_const = !stars.is_empty() && function.has_specifier("const");
    let is_free = |name: &&str| !Run::from(function).mentions(name);
    let name = ["result", "ret", "value", "returned"].into_iter().find(is_free)?;
    let declaration = format!("{}{} {}{name}", if is_const { "const " } else { "" }, written.text(), stars.trim());
    (written.text() != "void" || !stars.is_empty()).then(|| (declaration, name.to_owned()))
}

/// Holds a mutex around all of a C function, however it is left. `attribute` goes before the wrapper.
pub(crate) fn wrap<'a>(code: &Code<'a>, idiom: &Idiom, function: Item<'a>, attribute: &str, edits: &mut Edits<'a>) -> Option<()> {
    let parts = Parts::of(code, function)?;
    if !function.has_specifier("static") {
        // A macro before the type may export the function.
        edits.splice(function.file, function.file.line_start(function.start())..function.start(), "static ");
    }
    add_wrapper(&parts, idiom, attribute, edits)
}

fn add_wrapper<'a>(parts: &Parts<'a>, idiom: &Idiom, attribute: &str, edits: &mut Edits<'a>) -> Option<()> {
    let (file, result) = (parts.definition.file, result_of(parts.definition));
    let call = result.as_ref().map_or_else(|| format!("{};", parts.call), |(_, name)| format!("{name} = {};", parts.call));
    let declaration = result.as_ref().map(|(declaration, _)| format!("{declaration};"));
    let lines =
        [declaration, Some(idiom.lock.clone()), Some(call), idiom.unlock.clone(), result.map(|(_, name)| format!("return {name};"))];
    let lines: String = lines.into_iter().flatten().map(|line| indented(file.indent_unit(), &[&line])).collect();
    let head = &file.text[file.line_start(parts.definition.start())..=parts.body.start()];
    edits.replace(parts.name, &*parts.inner);
    edits.insert(file, parts.definition.end(), format!("\n\n{attribute}{head}\n{lines}}}"));
    Some(())
}

/// Makes a call that would take the mutex again use the callee's inner half, or a getter's value. `token` is the name in the call, and
/// `callee` must hold the mutex from its first statement on.
pub(crate) fn call_unlocked<'a>(code: &Code<'a>, idiom: &Idiom, token: Item<'a>, callee: Item<'a>, edits: &mut Edits<'a>) -> Option<()> {
    let parts = Parts::of(code, callee)?;
    let (body, file) = (Run::body(callee)?, callee.file);
    let is_on_this = token.parent()?.is("call_expression") || token.parent()?.text().starts_with("this->");
    if token.text() != parts.name.text() || !is_on_this || !file.starts_line(body.first.start()) {
        return None;
    }
    let operations: Vec<Item<'a>> = body.descendants().into_iter().filter(|item| idiom.operation(code, *item).is_some()).collect();
    let is_release = |item: &Item<'a>| idiom.operation(code, *item) == Some(Operation::Unlock) && !item.is_body();
    if let Some((call, value)) = inlined(token, body).filter(|_| idiom.operation(code, body.first) == Some(Operation::Guard)) {
        edits.replace(call, value);
        return Some(());
    }
    edits.replace(token, &*parts.inner);
    match (idiom.operation(code, body.first)?, parts.definition.class()) {
        (Operation::Guard, Some(class)) if operations.len() == 1 => {
            let (inside, outside) = (file.indentation(body.first.start()), file.indentation(parts.definition.start()));
            let (head, opening) = (parts.inner_head(parts.definition, parts.name)?, parts.opening()?);
            let text = format!("{inside}return {};\n{outside}}}\n{outside}{head}{opening}\n", parts.call);
            edits.insert(file, file.line_end(body.first.end()), text);
            if parts.name.parent()?.is("qualified_identifier") {
                let members = class_named(code.sources, class)?.field("body")?.children().into_iter();
                let mut named = members.filter_map(|member| Some((member, member.signature()?.field("declarator")?)));
                let (declaration, name) = named.find(|(_, name)| name.text() == parts.name.text())?;
                edits.after(declaration.into(), &[&format!("{};", parts.inner_head(declaration, name)?)]);
            }
            Some(())
        }
        (Operation::Lock, None)
            if operations[1..].iter().all(is_release) && file == token.file && parts.definition.end() < token.start() =>
        {
            operations.into_iter().for_each(|item| edits.delete(item));
            let is_static = parts.definition.has_specifier("static");
            let is_unused = is_static && !file.is_header() && Item::uses(file, parts.name.text()) == [parts.name, token];
            if is_unused && file.uncompiled(parts.name.text()).next().is_none() {
                edits.replace(parts.name, &*parts.inner);
                return Some(());
            }
            wrap(code, idiom, parts.definition, if is_unused { "__attribute__((unused)) " } else { "" }, edits)
        }
        _ => None,
    }
}

/// For the call of a getter that is a guard and a `return`: the call, and the value in its place.
fn inlined<'a>(token: Item<'a>, getter: Run<'a>) -> Option<(Item<'a>, String)> {
    let [_, last] = getter.statements()[..] else { return None };
    let (value, call) = (last.child().filter(|_| last.is("return_statement"))?, token.enclosing("call_expression")?);
    let calls_method = value.descendants().iter().any(|item| item.field("function").is_some_and(|called| !called.text().contains('.')));
    let is_hidden = Variable::in_scope(call).iter().any(|local| Run::from(value).mentions(local.name.text()));
    let is_primary = matches!(value.kind(), "identifier" | "field_expression" | "call_expression" | "subscript_expression");
    let text =
        if is_primary || !call.parent()?.kind().ends_with("_expression") { value.text().to_owned() } else { format!("({})", value.text()) };
    (!calls_method && !is_hidden && getter.first.definition()?.signature()?.field("parameters")?.child().is_none()).then_some((call, text))
}
