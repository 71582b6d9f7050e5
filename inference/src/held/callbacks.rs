//! Finds the *open calls*: callbacks that the program makes without any mutex, so that they may take long or wait for other callers
//! (Goetz and others, "Java Concurrency in Practice", section 10.1.4). An injected lock ends before them, unless a witness needs it there.
//!
//! A callback that the program also makes under a mutex is none: it has to cope with a lock already. Nor is one that a library has always
//! answered itself, such as a virtual call on its own factory.

use std::collections::BTreeSet;

use model::program::Callee;

use super::holds::Holds;
use crate::observed::code::{Point, climb};
use crate::observed::totals::Frontier;
use crate::regions::region::{Region, bounded};

/// Whether a node is such a callback, or leads to one.
pub(crate) fn is_open_call(holds: &Holds<'_>, point: Point) -> bool {
    holds.open_calls.get_or_init(|| open_calls(holds)).contains(&point)
}

/// A region with only the paths that make no open call between its ends, if it has any.
pub(crate) fn without_open_calls(holds: &Holds<'_>, region: Region) -> Option<Region> {
    let (context, Frontier { function, head, tail }) = (holds.context, region.frontier);
    if !region.points().any(|point| is_open_call(holds, point)) {
        return Some(region);
    }
    let flow = context.code.flow(function);
    let barred = context.code.points(function).filter(|&point| !region.interior.contains(point.1) || is_open_call(holds, point));
    let interior = flow.between(head, tail, &barred.map(|point| point.1).collect())?;
    Some(Region { except: region.except, ..bounded(context, region.frontier, interior) })
}

/// A path that the runs of a function never took does not count for its callers.
fn open_calls(holds: &Holds<'_>) -> BTreeSet<Point> {
    let (code, ran) = (&holds.context.code, |point: Point| holds.context.execution.at(point).ran);
    let called_locked = holds.called_under(code.all_points().filter(|&point| holds.is_locked(point)), |_, _| true);
    let is_open = |point: &Point| !holds.is_locked(*point) && holds.steps(*point).is_empty() && code.may_return(*point);
    let is_callback = |&point: &Point| {
        code.is_callback(point) && code.call(point).is_some_and(|call| call.callee != Callee::Assembly) && !stays_in_library(holds, point)
    };
    let found = code.all_points().filter(|point| !called_locked.contains(point.0)).filter(is_callback).filter(is_open);
    climb(found, |function| holds.context.known_callers(function).filter(is_open), |point| ran(point) || !code.points(point.0).any(ran))
}

/// Whether each execution of a call through a pointer has entered a function of the library that makes it.
fn stays_in_library(Holds { context, .. }: &Holds<'_>, point: Point) -> bool {
    let own = context.execution.at(point).callees.iter().filter(|(callee, _)| !context.code.is_library(**callee));
    // The shares of several callees need not add up to 1 exactly.
    let is_always = own.map(|(_, share)| share).sum::<f64>() >= 1.0 - f64::from(f32::EPSILON);
    context.execution.is_open() && context.code.callee(point).is_none() && is_always
}
