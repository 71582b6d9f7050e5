//! Code that is meant to run without the lock of its data.

use model::address::Address;
use model::ids::{FunctionId, NodeId};

use super::builders::{manages_a_mutex, starts_threads};
use super::class::Held;
use super::holds::Operation;
use crate::base::sets::Set;
use crate::observed::code::Point;

/// Whether a node runs while its object is built or destroyed, or its function has chosen another lock for it.
pub(super) fn is_meant(held: &Held<'_>, point: Point) -> bool {
    held.holds.is_locked(point) || is_building(held, point)
}

pub(super) fn is_building(held: &Held<'_>, point: Point) -> bool {
    *held.builds[point.0.index()].get_or_init(|| builds(held, point.0, &mut Set::default())) || starts_up(held, point, &mut Set::default())
}

/// As [`is_meant`], or each call of its function holds another lock or runs once, or it sets up a mutex before it starts threads.
pub(super) fn may_be_meant(held: &Held<'_>, point: Point) -> bool {
    let mut callers = held.holds.nesting.known_callers(point.0).peekable();
    let is_apart =
        |call: Point| (held.holds.is_locked(call) && !held.holds.has(held.guard, call)) || starts_up(held, call, &mut Set::default());
    is_meant(held, point) || (callers.peek().is_some() && callers.all(is_apart)) || manages(held, point.0)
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
fn builds(held: &Held<'_>, function: FunctionId, seen: &mut Set<FunctionId>) -> bool {
    let (execution, known) = (&held.holds.nesting.context.execution, Vec::from_iter(held.holds.nesting.known_callers(function)));
    let callers = Some(execution.callers(function)).filter(|ran| !ran.is_empty()).unwrap_or(&known);
    let is_inner = !callers.is_empty() && !execution.is_called_from_outside(function);
    !seen.insert(function) || is_builder(held, function) || (is_inner && callers.iter().all(|&(caller, _)| builds(held, caller, seen)))
}

/// One of the `builders`, or a function that sets up the guard and starts no thread.
fn is_builder(held: &Held<'_>, function: FunctionId) -> bool {
    held.holds.builders.contains(function) || (manages(held, function) && !starts_threads(held.holds.nesting.context, function))
}

fn manages(held: &Held<'_>, function: FunctionId) -> bool {
    let code = &held.holds.nesting.context.code;
    let mut written = code.points(function).flat_map(|point| code.node(point).accesses()).filter(|access| access.rw.writes());
    manages_a_mutex(held.holds.nesting.context, function)
        || held.holds.operations(function, held.guard).any(|(_, operation)| operation == Operation::Manage)
        || matches!(held.guard, Address::Behind { pointer, .. } if written.any(|access| Address::of(&access.place).as_ref() == Some(pointer)))
}
