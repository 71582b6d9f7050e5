//! Orders a thread that is a member of a class after the other members, which are constructed in their order and destroyed in reverse.

use crate::draft::Draft;
use crate::evidence::code::{Code, Point};
use crate::evidence::observed::{Access, Observed};
use crate::locks::methods::peers;
use crate::syntax::declarations::{Variable, class_named};
use crate::syntax::edits::Edits;
use crate::syntax::item::{CLASSES, Item};
use crate::syntax::run::Run;

/// For a thread that races with the constructor whose initializer starts it, or with the destruction of the members.
pub(crate) fn thread_last<'a>(code: &Code<'a>, observed: &Observed) -> Option<Draft<'a>> {
    let mut writes = observed.races().filter(|(own, _)| own.writes);
    writes.find_map(|(own, other)| own.stack.iter().find_map(|&point| Some(moved(code, point, other)?.about([point]))))
}

fn moved<'a>(code: &Code<'a>, write: Point, other: &Access) -> Option<Draft<'a>> {
    let start = other.origin.iter().find(|start| start.0 == write.0 && **start != write);
    if start.is_none() && !code.is_destructor(write.0) {
        return None;
    }
    let token = code.token(write)?;
    let named = token.class().and_then(|class| class_named(code.sources, class));
    let fields = Variable::members(named.or_else(|| token.ancestors().find(|item| CLASSES.contains(&item.kind())))?);
    let is_in_body = |token: Item<'a>| token.statement().is_some() && !token.is("}");
    let thread = match start {
        Some(&start) => {
            let start = code.token(start).filter(|start| !is_in_body(*start))?;
            let initializer = start.enclosing("field_initializer").and_then(Item::child).map(Item::text);
            *fields.iter().find(|field| Some(field.name.text()) == initializer || field.declaration.contains(start))?
        }
        // Only these wait for their thread when they are destroyed.
        None => *fields.iter().find(|field| field.of_type().is(&["jthread", "future"]) && !is_in_body(token))?,
    };
    if is_in_body(token) { start_in_body(thread, token.definition()?) } else { declare_last(code, thread, *fields.last()?, token) }
}

fn declare_last<'a>(code: &Code<'a>, thread: Variable<'a>, last: Variable<'a>, within: Item<'a>) -> Option<Draft<'a>> {
    let (name, mut edits) = (thread.name.text(), Edits::default());
    edits.move_after(thread.declaration, Some(last.declaration).filter(|last| *last != thread.declaration)?.into());
    let in_class = thread.owner()?.descendants().into_iter().find(|item| item.is("function_definition"));
    for constructor in within.definition().or(in_class).map_or_else(Vec::new, |method| peers(code.sources, method)) {
        let Some((all, own)) = initializers(constructor, name) else { continue };
        let texts = all[own + 1..].iter().chain([&all[own]]).map(|item| item.text());
        all[own..].iter().zip(texts).for_each(|(&place, text)| edits.replace(place, text));
    }
    let why =
        "Members are constructed in their order and destroyed in reverse, so the thread now runs only while the others exist.".to_owned();
    Some(Draft::new(format!("Declare {name} last in {}", thread.class()?), why, edits))
}

fn start_in_body<'a>(thread: Variable<'a>, constructor: Item<'a>) -> Option<Draft<'a>> {
    let (name, file, mut edits) = (thread.name.text(), constructor.file, Edits::default());
    let (all, own) = initializers(constructor, name)?;
    let bytes = match (own.checked_sub(1), all.get(own + 1)) {
        (_, Some(next)) => all[own].start()..next.start(),
        (Some(previous), None) => all[previous].end()..all[own].end(),
        (None, None) => file.text[..all[own].parent()?.start()].trim_end().len()..all[own].end(),
    };
    edits.splice(file, bytes, "");
    let body = Run::body(constructor).filter(|body| body.exits().is_empty())?;
    edits.after(body, &[&format!("{name} = {}{};", thread.type_text(), all[own].children().pop()?.text())]);
    let why = "The thread now starts after the constructor has initialized its data.".to_owned();
    Some(Draft::new(format!("Start {name} last in the constructor of {}", thread.class()?), why, edits))
}

/// A constructor's initializers, and which of them is that of a member.
fn initializers<'a>(constructor: Item<'a>, member: &str) -> Option<(Vec<Item<'a>>, usize)> {
    let all = constructor.children().into_iter().find(|item| item.is("field_initializer_list"))?.children();
    let own = all.iter().position(|item| item.child().is_some_and(|name| name.text() == member))?;
    Some((all, own))
}
