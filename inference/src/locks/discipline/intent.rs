//! Code that is meant to run without the lock of its data.

use std::collections::BTreeSet;

use model::external::SyncOp;
use model::ids::{FunctionId, NodeId};

use super::holds::Holds;
use crate::base::sets::Set;
use crate::calls::program_lock::ProgramLockId;
use crate::context::Context;
use crate::observed::code::Point;

/// Whether a node runs while its object is built or destroyed, or its function has chosen a lock for it: another one, or none, by
/// unlocking for it and locking again.
pub(super) fn is_meant(holds: &Holds<'_>, classes: &BTreeSet<ProgramLockId>, (function, node): Point) -> bool {
    let code = &holds.nesting.context.code;
    let flow = code.flow(function);
    let of =
        |test: &dyn Fn(Point) -> bool| Set::<NodeId>::from_iter(code.points(function).filter(|&point| test(point)).map(|point| point.1));
    let (unlocks, locks) = (
        of(&|point| classes.iter().any(|&lock| holds.releases(lock, point))),
        of(&|point| classes.iter().any(|&lock| holds.acquires(lock, point))),
    );
    let leads = |from: NodeId, to: NodeId| flow.between(from, to, &Set::default()).is_some() && flow.rank(from) < flow.rank(to);
    let is_bracketed = unlocks.iter().any(|unlock| leads(unlock, node)) && locks.iter().any(|relock| leads(node, relock));
    is_bracketed || holds.is_locked((function, node)) || builds(holds, function, &mut Set::default())
}

/// Whether a function builds or destroys an object, or only such functions call it.
fn builds(holds: &Holds<'_>, function: FunctionId, seen: &mut Set<FunctionId>) -> bool {
    let (context, mut callers) = (holds.nesting.context, holds.nesting.known_callers(function).peekable());
    !seen.insert(function)
        || is_builder(context, function)
        || (callers.peek().is_some() && callers.all(|(caller, _)| builds(holds, caller, seen)))
}

/// A constructor or a destructor of C++, or a function that initializes or destroys a mutex of the object that it is given. Those that
/// start threads are left out: what they call afterwards is no longer alone.
fn is_builder(context: &Context<'_>, function: FunctionId) -> bool {
    let name = (context.options.rules.readable)(&context.code.program.function(function).name);
    let mut path = name.rsplit("::").map(|part| part.split('<').next().unwrap_or(part));
    let is_special = path.next().zip(path.next()).is_some_and(|(member, class)| member.trim_start_matches('~') == class);
    let syncs = || context.code.points(function).filter_map(|point| context.code.call(point)?.sync.as_ref());
    let manages = syncs().any(|(op, places)| *op == SyncOp::Manage && places.iter().any(|place| !place.is_single_instance()));
    (is_special || manages) && !syncs().any(|(op, _)| *op == SyncOp::Create)
}
