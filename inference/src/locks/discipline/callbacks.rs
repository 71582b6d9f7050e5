//! Finds the *open calls*: callbacks that the program makes without any mutex, so that they may take long or wait for other callers
//! (Goetz and others, "Java Concurrency in Practice", section 10.1.4). An injected lock ends before them, unless a witness needs it there.
//!
//! A callback that the program also makes under a mutex is none: it has to cope with a lock already.

use std::collections::BTreeSet;

use model::ids::{FunctionId, NodeId};
use model::program::Callee;
use predictor::ordered::Gather;

use super::class::calls_by_function;
use super::holds::Holds;
use crate::base::sets::Set;
use crate::observed::code::Point;
use crate::observed::totals::Frontier;
use crate::pairs::candidate::Region;
use crate::pairs::region::measured;

/// Whether a node is such a callback, or leads to one.
pub(super) fn is_open_call(holds: &Holds<'_>, point: Point) -> bool {
    holds.open_calls.get_or_init(|| open_calls(holds)).contains(&point)
}

/// A region with only the paths that make no open call between its ends, if it has any.
pub(super) fn without_open_calls(holds: &Holds<'_>, region: Region) -> Option<Region> {
    let (context, Frontier { function, head, tail }) = (holds.nesting.context, region.frontier);
    if !region.points().any(|point| is_open_call(holds, point)) {
        return Some(region);
    }
    let flow = context.code.flow(function);
    let barred = context.code.points(function).filter(|&point| !region.interior.contains(point.1) || is_open_call(holds, point));
    let interior = flow.between(head, tail, &barred.map(|point| point.1).collect())?;
    let next = interior.iter().chain([head]).flat_map(|node| flow.successors(node)).copied();
    let ends_at: Set<NodeId> = next.filter(|&node| node != tail && !interior.contains(node)).collect();
    Some(Region { ends_at: ends_at.iter().collect(), except: region.except, ..measured(context, region.frontier, interior) })
}

/// A path that the runs of a function never took does not count for its callers.
fn open_calls(holds: &Holds<'_>) -> BTreeSet<Point> {
    let (context, calls) = (holds.nesting.context, calls_by_function(holds));
    let (code, ran) = (&context.code, |point: Point| context.execution.at(point).ran);
    let of = |function: FunctionId| calls[function.index()].iter().map(move |&(node, callee)| ((function, node), callee));
    let mut pending = Vec::from_iter(code.functions().flat_map(of).filter(|&(call, _)| holds.is_locked(call)));
    let mut called_locked = Set::<FunctionId>::default();
    while let Some((_, callee)) = pending.pop() {
        if called_locked.insert(callee) {
            pending.extend(of(callee));
        }
    }
    let is_open = |point: &Point| !holds.is_locked(*point) && holds.steps(*point).is_empty() && code.may_go_on(*point, NodeId(0));
    let is_callback = |point: &Point| code.is_callback(*point) && code.call(*point).is_some_and(|call| call.callee != Callee::Assembly);
    let functions = code.functions().filter(|&function| !code.is_library(function) && !called_locked.contains(function));
    let mut found: BTreeSet<Point> = functions.flat_map(|function| code.points(function)).filter(is_callback).filter(is_open).gather();
    let (mut pending, mut entered) = (Vec::from_iter(found.iter().copied()), Set::<FunctionId>::default());
    while let Some(point @ (function, _)) = pending.pop() {
        if (ran(point) || !code.points(function).any(ran)) && entered.insert(function) {
            pending.extend(holds.nesting.known_callers(function).filter(|call| is_open(call) && found.insert(*call)));
        }
    }
    found
}
