//! The few accesses of a failing execution that show its bug.

use std::collections::BTreeSet;

use model::external::{self, Attribute};
use model::program::Callee;

use crate::draft::listed;
use crate::evidence::code::{Code, Point};
use crate::evidence::observed::{Moment, Observed};
use crate::evidence::suspect::Suspect;
use crate::involved::{Frame, Involved};
use crate::syntax::declarations::{Variable, referent};
use crate::syntax::item::Item;

/// A call stack is shown so deep.
const MOST_FRAMES: usize = 12;

/// The access that failed on memory which another thread had freed or destroyed, after that thread's access.
pub(super) fn use_after_end(code: &Code<'_>, observed: &Observed) -> Vec<Involved> {
    let is_end = |moment: &Moment| {
        let access = &observed.accesses[moment.access];
        access.writes && access.stack.last().is_some_and(|&point| code.may_end_object(point))
    };
    let last =
        observed.failing.iter().map(|(_, moments)| moments).filter(|[end, _]| is_end(end)).max_by_key(|[end, used]| (used.time, end.time));
    last.into_iter().flatten().map(|&moment| involved(code, observed, moment)).collect()
}

/// Two conflicts between two threads in opposite directions, which no serial order explains; or else one. In the order of the execution.
pub(super) fn accesses(code: &Code<'_>, observed: &Observed, suspect: Option<&Suspect>) -> Vec<Involved> {
    let ends = |moments: &[Moment; 2]| moments.iter().filter(|one| suspect.is_some_and(|own| own.is_end(observed, one.access))).count();
    let mut conflicts = observed.failing.clone();
    // A data race says more than two accesses that hold the mutex.
    conflicts.sort_by_key(|(conflict, moments)| (ends(moments) == 0, conflict.is_locked, std::cmp::Reverse(ends(moments))));
    let conflicts: Vec<[Moment; 2]> = conflicts.into_iter().map(|(_, moments)| moments).collect();
    let Some(&[a, b]) = conflicts.first() else { return Vec::new() };
    let is_reverse = |other: &&[Moment; 2]| other[0].thread == b.thread && other[1].thread == a.thread && ends(other) > 0;
    let distance = |other: &&[Moment; 2]| (2 - ends(other), other[1].time.abs_diff(a.time) + other[0].time.abs_diff(b.time));
    let reverse = conflicts.iter().filter(is_reverse).min_by_key(distance);
    let moments: BTreeSet<Moment> = [a, b].into_iter().chain(reverse.into_iter().flatten().copied()).collect();
    moments.into_iter().map(|moment| involved(code, observed, moment)).collect()
}

fn involved(code: &Code<'_>, observed: &Observed, moment: Moment) -> Involved {
    let access = &observed.accesses[moment.access];
    let point = *access.stack.last().expect("an access has a frame");
    let verb = match access.writes {
        true if code.call(point).is_some_and(|call| call.gives_back()) => "frees",
        true if code.callee(point).is_some_and(|f| code.is_destructor(f)) => "destroys",
        true if code
            .call(point)
            .is_some_and(|call| matches!(&call.callee, Callee::Direct(name) if external::has(name, Attribute::Destroys))) =>
        {
            "destroys"
        }
        true => "writes",
        false if access.sync.is_some() => "uses",
        false => "reads",
    };
    let action = match (operand(code, point, access.writes), code.token(point).filter(|_| code.call(point).is_some())) {
        _ if let Some(method) = virtual_call(code, point) => format!("calls {}", method.text()),
        (Some(operand), _) => format!("{verb} {}", operand.text()),
        (None, Some(token)) if token.is("identifier") => format!("calls {}", token.text()),
        (None, _) => format!("{verb} shared memory"),
    };
    let line = |token: Item<'_>| token.file.line(token.start()).trim().to_owned();
    let frame = |&point: &Point| Frame {
        function: code.function_name(point.0),
        place: code.place(point),
        code: code.token(point).map_or_else(String::new, line),
    };
    let is_local = |named: &Item<'_>| Variable::in_scope(*named).iter().any(|local| local.name.text() == named.text());
    let named = operand(code, point, access.writes)
        .map(Item::bare)
        .filter(|named| virtual_call(code, point).is_none() && !is_local(named) && access.sync.is_none());
    Involved {
        data: named.map(|named| format!("{}::{}", named.class().unwrap_or_default(), named.name())).unwrap_or_default(),
        thread: moment.thread.0,
        action,
        stack: access.stack.iter().rev().take(MOST_FRAMES).map(frame).collect(),
        locked_at: access.held.iter().filter_map(|&n| observed.acquisitions[n].stack.last()).map(|&point| code.place(point)).collect(),
    }
}

/// The name of the method, if an access looks up a virtual call.
fn virtual_call<'a>(code: &Code<'a>, point: Point) -> Option<Item<'a>> {
    let token = code.token(point).filter(|token| token.is("identifier") || token.is("field_identifier"))?;
    let is_called = token.expression().parent().is_some_and(|call| call.field("function") == Some(token.expression()));
    (is_called && code.nodes(point.0).any(|other| code.is_callback(other) && code.position(other) == code.position(point))).then_some(token)
}

/// The expression that an access is about: for a local reference, what it refers to; for the read of a copy, its source.
fn operand<'a>(code: &Code<'a>, point: Point, writes: bool) -> Option<Item<'a>> {
    let token = code.token(point)?;
    let mut named = code.accessed(point)?;
    let copies = code.program.functions[point.0].node(point.1).accesses().iter().any(|own| own.rw.writes());
    if !writes
        && copies
        && let Some(arguments) = token.parent().and_then(|call| call.field("arguments"))
    {
        let is_name = |item: &Item<'a>| matches!(item.kind(), "identifier" | "field_expression");
        named = arguments.children().into_iter().skip(1).take(1).map(Item::bare).find(is_name).unwrap_or(named);
    }
    let is_element =
        |outer: &Item<'a>| outer.is("subscript_expression") || (outer.is("pointer_expression") && outer.text().starts_with('*'));
    Some(named.parent().filter(is_element).unwrap_or_else(|| referent(named)))
}

/// The same as a sentence.
pub(super) fn sentence(accesses: &[Involved]) -> String {
    let step = |access: &Involved| {
        let Frame { function, place, .. } = &access.stack[0];
        format!("t{} {} in {function} ({place})", access.thread, access.action)
    };
    let mut text = accesses.iter().map(step).collect::<Vec<_>>().join("; then ");
    let unlocked: Vec<&str> = accesses.iter().filter(|access| access.locked_at.is_empty()).map(|access| &*access.stack[0].place).collect();
    if !unlocked.is_empty() && unlocked.len() < accesses.len() {
        text += &format!(". No mutex is held at {}", listed(unlocked));
    }
    if text.is_empty() { text } else { format!("Thread {text}.") }
}
