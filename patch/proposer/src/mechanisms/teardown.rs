//! Stops a base class's thread in the destructor of a derived class. The base's own destructor runs too late: the derived members and
//! overrides are gone by then.

use crate::draft::{Draft, listed};
use crate::evidence::code::{Code, Point};
use crate::evidence::effects::Effects;
use crate::evidence::observed::Observed;
use crate::locks::methods::peers;
use crate::syntax::declarations::derives;
use crate::syntax::edits::Edits;
use crate::syntax::item::{CLASSES, Item};
use crate::syntax::run::Run;
use crate::twins::MayEdit;

/// For a failure in which a destructor races with a thread that the destructor of its base joins. Every class that derives from that base
/// gets the call.
pub(crate) fn stop_in_derived<'a>(code: &Code<'a>, observed: &Observed, may_edit: MayEdit<'_, 'a>) -> Option<Draft<'a>> {
    let is_destructor = |point: &&Point| code.is_destructor(point.0);
    let racing = observed.failing_races().filter(|(own, _)| own.writes).map(|(own, _)| &own.stack);
    let frames: Vec<Point> = racing.chain(observed.ends.iter().map(|end| &end.stack)).flatten().filter(is_destructor).copied().collect();
    let (base, stop) = observed.joins.iter().chain(observed.ends.iter().map(|end| &end.stack)).find_map(|stack| {
        // The compiler calls the base's destructor directly if the derived one does nothing else.
        let base = *stack.iter().rfind(is_destructor)?;
        let stop = code.token(base)?.statement().filter(|own| own.is("expression_statement") && code.effects(*own).has(Effects::JOINS))?;
        Some((stop.class()?, stop)).filter(|_| frames.iter().any(|frame| stack.iter().any(|own| own.0 == frame.0)))
    })?;
    // A method can be called twice, and by a derived class; the statements that it replaces cannot.
    stop.child().filter(|call| call.is("call_expression") && call.library_call().is_none())?;
    let (mut edits, mut classes) = (Edits::default(), Vec::new());
    for class in derived(code, base) {
        let (name, members) = (class.class_name()?, class.field("body")?.children());
        let is_own = |item: &Item<'a>| item.signature().and_then(|own| own.field("declarator")).is_some_and(|own| own.text().contains('~'));
        let method = members.iter().find(|item| item.is("function_definition")).copied().or_else(|| out_of_line(code, name));
        let defined = method.map_or_else(Vec::new, |method| peers(code.sources, method)).into_iter().find(is_own);
        if !may_edit(defined.filter(|own| !class.contains(*own)).unwrap_or(class)) {
            continue;
        }
        match defined.map(|own| (own, own.field("body"))) {
            Some((own, Some(_))) if Run::body(own).is_some_and(|body| code.effects(body).has(Effects::JOINS)) => continue,
            Some((own, Some(body))) => match Run::body(own) {
                Some(statements) => edits.before(statements, &[stop.text()]),
                None => edits.replace(body, format!("{{ {} }}", stop.text())),
            },
            Some((own, None)) => edits.splice(own.file, own.signature()?.end()..own.end(), format!(" {{ {} }}", stop.text())),
            None => add_destructor(class, &format!("~{name}() override {{ {} }}", stop.text()), &mut edits)?,
        }
        classes.push(name);
    }
    let why = format!(
        "The thread of {base} could use the derived part of an object after that was destroyed, since only ~{base} stopped it. The \
         derived destructor now stops it first. Classes that derive from {base} elsewhere need the same."
    );
    (!classes.is_empty()).then(|| Draft::new(format!("Stop the thread in the destructor of {}", listed(classes)), why, edits).about(frames))
}

/// If other builds have a destructor under an `#if`, the new one becomes its `#else`.
fn add_destructor<'a>(class: Item<'a>, line: &str, edits: &mut Edits<'a>) -> Option<()> {
    let (file, members) = (class.file, class.field("body")?.children());
    let other = file.uncompiled(class.class_name()?).find(|at| class.bytes().contains(at) && file.text[..*at].ends_with('~'));
    match other.and_then(|at| Some((at, file.conditionals.iter().find(|group| group.contains(&at))?))) {
        Some((at, group)) => edits.insert(file, file.line_start(group.end - 1), format!("#else\n{}{line}\n", file.indentation(at))),
        None => edits.after((*members.iter().find(|item| !item.is("access_specifier") && item.is_public())?).into(), &[line]),
    }
    Some(())
}

/// The classes that name a base.
fn derived<'a>(code: &Code<'a>, base: &'a str) -> Vec<Item<'a>> {
    let clauses = Item::all_uses(code.sources, base).filter_map(|token| token.enclosing("base_class_clause")?.parent());
    let is_derived =
        |class: &Item<'a>| CLASSES.contains(&class.kind()) && class.class_name().is_some_and(|own| derives(code.sources, own, base));
    clauses.filter(is_derived).collect()
}

/// A method of a class that is defined outside it.
fn out_of_line<'a>(code: &Code<'a>, class: &'a str) -> Option<Item<'a>> {
    Item::all_uses(code.sources, class).find_map(|token| token.definition().filter(|own| own.class() == Some(class)))
}
