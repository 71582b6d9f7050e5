//! Keeps locks off the jobs that workers do in parallel, however short these were in the profile.
//!
//! A worker takes a job, does it, and reports it done. Both ends update shared state without a race, and nothing but its shape tells
//! that from a split critical section.

use model::external::{Blocking, is_quick};
use model::operation::is_standard_library;
use model::repair::Risk;

use super::candidate::{Candidate, Region, Unit};
use super::loops::Loops;
use crate::context::Context;
use crate::observed::code::Point;

/// More critical sections than this are a phase of the program, not one operation.
const MOST_SECTIONS: f64 = 24.0;
/// A region that runs so often in one run is in some caller's work loop.
const REPEATED: f64 = 256.0;

/// What a node does besides accessing memory and taking locks, from the least open-ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Work {
    None,
    /// A known function of the C library.
    Library,
    /// A loop, or a call of the user's or of unknown code.
    Code,
    /// A call through a pointer or a `std::function`.
    Callback,
}

fn work(context: &Context<'_>, point: Point) -> Work {
    let (code, node) = (&context.code, context.execution.at(point));
    if code.loops(point.0).contains_key(&point.1) {
        return Work::Code;
    }
    let Some(call) = code.call(point).filter(|call| node.ran && call.sync.is_none()) else { return Work::None };
    match code.callee(point) {
        None => Work::Callback,
        Some(name)
            if is_standard_library(name) && name.contains("EclE") && (name.contains("function") || name.contains("packaged_task")) =>
        {
            Work::Callback
        }
        Some(name) if is_standard_library(name) || name.starts_with("llvm.") || call.gives_back() => Work::None,
        Some(name) if !code.calls.is_defined(name) && (is_quick(name) || call.blocking == Some(Blocking::Descriptor)) => Work::Library,
        Some(_) => Work::Code,
    }
}

/// Whether nothing but accesses and locks lies between the ends.
pub(super) fn is_straight(context: &Context<'_>, region: &Region) -> bool {
    region.interior.iter().all(|node| work(context, (region.frontier.function, node)) == Work::None)
}

/// Whether a candidate reaches from a completed update over a job.
pub(super) fn spans_job(context: &Context<'_>, loops: &Loops, candidate: &Candidate, region: &Region) -> bool {
    let (code, function) = (&context.code, region.frontier.function);
    let at = |node| context.execution.at((function, node));
    let sections: f64 = region.executions.iter().map(|&(node, count)| count * at(node).sections).sum();
    let recurses = region.executions.iter().any(|&(node, _)| at(node).recursive && at(node).sections > 0.0);
    if candidate.risk != Risk::Race && (recurses || sections > MOST_SECTIONS * at(region.frontier.head).count) {
        return true;
    }
    let rank = |point: &Point| code.flow(function).rank(point.1);
    let Some(update) = region.points().filter(|point| context.shared.writers.contains(point)).map(|point| rank(&point)).min() else {
        return false;
    };
    let is_end = |point: &Point| *point == candidate.tail() || candidate.is_written_at(context, *point);
    // A call that makes the second access is a job only by what else it does.
    let within = |point: Point| match work(context, point) {
        Work::Code if is_end(&point) => {
            let inside = context.execution.at(point).callees.keys().flat_map(|&callee| code.points(callee));
            inside.filter(|inner| !is_end(inner)).map(|inner| work(context, inner)).max().unwrap_or(Work::None)
        }
        other => other,
    };
    // The header of a loop around the second access only leads to it.
    let leads_in = |point: &Point| code.loops(function).get(&point.1).is_some_and(|body| body.contains(region.frontier.tail));
    let most = region
        .points()
        .filter(|point| (rank(point) > update || rank(point) < rank(&candidate.head())) && !leads_in(point))
        .map(within)
        .max()
        .unwrap_or(Work::None);
    let is_repeated = context.execution.at(candidate.head()).count >= REPEATED;
    let in_work_loop =
        code.loops(function).iter().any(|(&header, body)| body.contains(region.frontier.head) && loops.work.contains(&(function, header)));
    // `active++; ...; active--` in several threads.
    let updates_twice = [candidate.head(), candidate.tail()]
        .into_iter()
        .all(|end| candidate.is_written_at(context, end) || is_updated_after(context, candidate, end));
    let brackets = candidate.unit == Unit::Address && candidate.counts.threads > 1 && updates_twice;
    if candidate.risk == Risk::Race {
        // Here the ends themselves lack a lock, so only a job between two calls in a loop is left out.
        let between_calls = [candidate.head(), candidate.tail()].into_iter().all(|end| code.call(end).is_some());
        let is_job = |node| !context.shared.writers.contains(&(function, node)) && work(context, (function, node)) >= Work::Code;
        let in_loop = code.loop_around(function, region.frontier.head, region.frontier.tail).is_some();
        let runs_task = candidate.unit == Unit::Link && most == Work::Callback && in_work_loop;
        return runs_task
            || (candidate.head() != candidate.tail() && between_calls && updates_twice && in_loop && region.interior.iter().any(is_job));
    }
    most == Work::Callback || (most == Work::Code && (in_work_loop || is_repeated)) || (most >= Work::Library && brackets)
}

/// Whether a node is the load of a read-modify-write.
fn is_updated_after(context: &Context<'_>, candidate: &Candidate, (function, node): Point) -> bool {
    context.code.flow(function).successors(node).iter().any(|&next| candidate.is_written_at(context, (function, next)))
}
