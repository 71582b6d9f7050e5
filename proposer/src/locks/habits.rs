//! Shapes a new critical section like those that the mutex has: around every use of its data in a function, and in the same layer.

use std::collections::BTreeSet;

use super::mutex::Mutex;
use crate::draft::Case;
use crate::evidence::code::{Code, Point, locks, pauses};
use crate::syntax::declarations::Variable;
use crate::syntax::item::Item;
use crate::syntax::run::Run;
use crate::syntax::tree::LOOPS;

/// The ends of names that leave the locking to the caller.
const UNLOCKED: [&str; 6] = ["_locked", "Locked", "_unlocked", "Unlocked", "_nolock", "NoLock"];

/// The variables of a bug, and those that are written under a mutex.
pub(super) fn guarded<'a>(case: &Case<'a>, mutex: &Mutex<'a>) -> Vec<Variable<'a>> {
    let Case { code, observed, variables, .. } = case;
    let is_held = |&n: &usize| Some(observed.acquisitions[n].mutex) == mutex.observed;
    let writes = observed.accesses.iter().filter(|access| access.writes && access.held.iter().any(is_held));
    let points: BTreeSet<Point> = writes.filter_map(|access| access.stack.last().copied()).collect();
    let written = points.into_iter().filter_map(|point| Variable::of(code.sources, code.token(point)?.accessed()?));
    // What hangs off the object may be private to a thread until it is linked in.
    let beside = written
        .filter(|own| mutex.variable.is_some_and(|mutex| own.owner() == mutex.owner()) && (own.owner().is_some() || own.is_global()));
    variables.iter().map(|(variable, _)| *variable).chain(beside).filter(|variable| !variable.is_atomic()).collect()
}

/// Some statements with their function's other uses of the data, since a test runs only some of its paths; as far as nothing between them
/// locks, waits or calls back. Only a method's loops are included: a thread's own loop must stay outside.
pub(super) fn with_other_uses<'a>(code: &Code<'a>, data: &[Variable<'a>], run: Run<'a>) -> Run<'a> {
    let Some(function) = run.first.function() else { return run };
    let uses =
        data.iter().flat_map(|variable| Item::uses(function.file, variable.name.text()).into_iter().map(move |token| (variable, token)));
    let uses = uses.filter(|(variable, token)| {
        function.contains(*token)
            && token.function() == Some(function)
            && token.accessed().and_then(|named| Variable::of(code.sources, named)) == Some(**variable)
    });
    let is_bounded = |item: &Item<'a>| {
        let test = item.field("condition").or(item.field("right")).map_or_else(Vec::new, Item::descendants);
        let is_local = |name: &Item<'a>| Variable::in_scope(*name).iter().any(|local| local.name.text() == name.text());
        let mut names = test.iter().filter(|part| part.is("identifier")).peekable();
        function.class().is_some() && function.is("function_definition") && names.peek().is_some() && names.all(is_local)
    };
    let is_quiet = |wider: &Run<'a>| {
        let is_new_loop = |item: &Item<'a>| LOOPS.contains(&item.kind()) && !run.contains(*item);
        wider.descendants().iter().filter(|item| is_new_loop(item)).all(is_bounded)
            && code.callback(*wider) == code.callback(run)
            && !code.may(*wider, |call| locks(call) || pauses(call) || call.blocking.is_some())
    };
    let wide = uses
        .fold(run, |run, (_, token)| if run.contains(token) { run } else { run.joined(&token.bytes()).filter(is_quiet).unwrap_or(run) });
    let around = wide.first.ancestors().take_while(|item| *item != function).filter(|item| LOOPS.contains(&item.kind())).last();
    around.and_then(|item| wide.joined(&item.bytes())).filter(is_quiet).unwrap_or(wide)
}

/// Whether a function leaves the locking to `caller`, its only one: its name says so, or begins with the same two words as that of a
/// function which runs under the mutex without taking it.
pub(super) fn leaves_to_caller(code: &Code<'_>, inside: &BTreeSet<usize>, f: usize, caller: usize) -> bool {
    let family = |f: usize| {
        let name = &code.program.functions[f].name;
        name.match_indices('_').nth(1).map(|(end, _)| &name[..end]).filter(|_| !name.starts_with('_'))
    };
    let is_kin = family(f).is_some() && family(f) != family(caller) && inside.iter().any(|&other| family(other) == family(f));
    let name = code.nodes(f).find_map(|point| code.token(point)?.function_name()).map_or("", Item::text);
    (is_kin || UNLOCKED.iter().any(|end| name.ends_with(end))) && code.callers(f).eq([caller])
}
