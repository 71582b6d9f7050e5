//! Code that is meant to run without the lock of its data.

use model::address::Address;
use model::ids::{FunctionId, NodeId};
use model::operation::Effect;

use super::builders::{managed_mutexes, starts_threads};
use super::class::Held;
use super::holds::Operation;
use super::paths::Root;
use crate::base::sets::Set;
use crate::observed::code::{Point, Site};

/// Which objects count.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Built {
    /// Those that have the guard.
    Owner,
    Any,
}

/// Whether a node runs while an object is built or destroyed, or its function has chosen another lock for it.
pub(super) fn is_meant(held: &Held<'_>, point: Point, built: Built) -> bool {
    held.holds.is_locked(point) || is_building(held, point, built)
}

pub(super) fn is_building(held: &Held<'_>, point: Point, built: Built) -> bool {
    *held.builds[point.0.index()][built as usize].get_or_init(|| builds(held, point.0, built, &mut Set::default()))
        || starts_up(held, point, &mut Set::default())
}

/// As [`is_meant`], or each call of its function holds another lock or runs once, or it sets up a mutex before it starts threads.
pub(super) fn may_be_meant(held: &Held<'_>, point: Point, built: Built) -> bool {
    let (context, mut callers) = (held.holds.nesting.context, held.holds.nesting.known_callers(point.0).peekable());
    let is_apart =
        |call: Point| (held.holds.is_locked(call) && !held.holds.has(held.guard, call)) || starts_up(held, call, &mut Set::default());
    let is_inner = callers.peek().is_some() && !context.execution.is_called_from_outside(point.0);
    is_meant(held, point, built)
        || (is_inner && callers.all(is_apart))
        || (held.holds.is_global(held.guard) && may_be_called_locked(held, point.0))
        || manages(held, point.0)
        || (built == Built::Any && managed_mutexes(context, point.0).next().is_some())
}

/// Whether a function's callers held some lock whenever it accessed shared memory. If it never ran: whether a holder of the guard may call it
/// through a pointer.
fn may_be_called_locked(held: &Held<'_>, function: FunctionId) -> bool {
    let (nesting, context) = (held.holds.nesting, held.holds.nesting.context);
    if !context.execution.at((function, NodeId(0))).ran {
        return nesting.possible_callers(function).any(|call| context.code.is_callback(call) && !held.is_bare(call));
    }
    let open = context.code.points(function).filter(|&point| !held.holds.is_locked(point));
    let sites = open.flat_map(|point| Effect::ALL.map(|effect| Site { point, effect }));
    let mut locks = sites.filter_map(|site| context.totals.sites.get(&site)?.locks.as_ref()).peekable();
    locks.peek().is_some() && locks.all(|held| !held.is_empty())
}

/// Whether a node uses an object that a call has returned, and whose mutex its function does not hold.
pub(super) fn may_be_new(held: &Held<'_>, (function, node): Point) -> bool {
    let paths = &held.holds.paths[function.index()];
    let is_new = |root: Root| matches!(root, Root::Value(_)) && held.holds.at((function, node)).all(|(_, mutex)| mutex.root != root);
    paths.used(node).any(|pointer| is_new(paths.path(pointer).root))
}

/// Whether a node runs once at most: `main` leads to it by one chain of calls, through no loop.
fn starts_up(held: &Held<'_>, (function, node): Point, seen: &mut Set<FunctionId>) -> bool {
    let (nesting, code) = (held.holds.nesting, &held.holds.nesting.context.code);
    let is_once = code.loop_around(function, node, node).is_none() && seen.insert(function);
    is_once
        && match Vec::from_iter(nesting.known_callers(function))[..] {
            [] => code.program.function(function).name == "main",
            [call] => code.callee(call).is_some() && starts_up(held, call, seen),
            _ => false,
        }
}

/// Whether a node's function unlocks before it, and locks again after it.
pub(super) fn is_bracketed(held: &Held<'_>, (function, node): Point) -> bool {
    let flow = held.holds.nesting.context.code.flow(function);
    let leads = |from: NodeId, to: NodeId| flow.rank(from) < flow.rank(to) && flow.between(from, to, &Set::default()).is_some();
    let operations = || held.holds.operations(function, held.guard);
    operations().any(|(unlock, operation)| operation == Operation::Unlock && leads(unlock, node))
        && operations().any(|(lock, operation)| operation.acquires() && leads(node, lock))
}

/// Whether a function builds or destroys an object, or only such functions have called it.
fn builds(held: &Held<'_>, function: FunctionId, built: Built, seen: &mut Set<FunctionId>) -> bool {
    let (execution, known) = (&held.holds.nesting.context.execution, Vec::from_iter(held.holds.nesting.known_callers(function)));
    let callers = Some(execution.callers(function)).filter(|ran| !ran.is_empty()).unwrap_or(&known);
    let is_inner = !callers.is_empty() && !execution.is_called_from_outside(function);
    !seen.insert(function)
        || is_builder(held, function, built)
        || (is_inner && callers.iter().all(|&(caller, _)| builds(held, caller, built, seen)))
}

/// One of the `builders`, or a function that sets up the guard and starts no thread.
fn is_builder(held: &Held<'_>, function: FunctionId, built: Built) -> bool {
    let is_listed = if built == Built::Any { held.holds.builders.contains_key(&function) } else { held.is_built_by(function) };
    is_listed || (manages(held, function) && !starts_threads(held.holds.nesting.context, function))
}

fn manages(held: &Held<'_>, function: FunctionId) -> bool {
    let code = &held.holds.nesting.context.code;
    let mut written = code.points(function).flat_map(|point| code.node(point).accesses()).filter(|access| access.rw.writes());
    held.holds.operations(function, held.guard).any(|(_, operation)| operation == Operation::Manage)
        || matches!(held.guard, Address::Behind { pointer, .. } if written.any(|access| Address::of(&access.place).as_ref() == Some(pointer)))
}
