//! Prevents precautions from spanning the jobs that worker threads run in parallel, however short the jobs were in the profile.
//!
//! A lock held from taking a job to reporting it done serializes the workers. In production the runtime would pause it, leaving the other
//! pairs on its variables unprotected too. Under exploration it would keep the jobs from overlapping. Such a pair can still become a repair
//! if forcing its interleaving causes a failure.

use std::collections::BTreeSet;

use model::external::{Blocking, is_quick};
use model::operation::is_standard_library;
use model::plan::Risk;

use super::candidate::{Candidate, Unit};
use crate::context::Context;
use crate::observed::code::Point;
use crate::regions::region::Region;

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
    match code.callee(point).filter(|_| !code.is_callback(point)) {
        None => Work::Callback,
        Some(name) if is_standard_library(name) || name.starts_with("llvm.") || call.gives_back() => Work::None,
        Some(name) if !code.calls.is_defined(name) && (is_quick(name) || call.blocking == Some(Blocking::Descriptor)) => Work::Library,
        Some(_) => Work::Code,
    }
}

/// The executed nodes that may take any time: loops, synchronization, callbacks, I/O and unknown code, and the calls that lead to these.
pub(crate) fn open_ended(context: &Context<'_>) -> BTreeSet<Point> {
    let (code, ran) = (&context.code, |point: Point| context.execution.at(point).ran);
    let is_open = |&point: &Point| match (code.call(point), work(context, point)) {
        (None, Work::Code) => code.loops(point.0)[&point.1].iter().any(|node| ran((point.0, node))),
        (None, _) => false,
        (Some(call), Work::None) => ran(point) && call.sync.is_some(),
        (Some(call), Work::Library) => call.blocking.is_some(),
        (Some(_), Work::Code) => {
            context.execution.at(point).recursive || code.callee(point).is_none_or(|name| !code.calls.is_defined(name))
        }
        (Some(_), Work::Callback) => true,
    };
    let functions = code.functions().filter(|&function| code.points(function).any(ran));
    context.execution.with_callers(functions.flat_map(|function| code.points(function)).filter(is_open))
}

/// Whether nothing but accesses and locks lies between the ends.
pub(super) fn is_straight(context: &Context<'_>, region: &Region) -> bool {
    region.interior.iter().all(|node| work(context, (region.frontier.function, node)) == Work::None)
}

/// Whether a candidate without a data race reaches from a completed update over a callback, or brackets other work with two updates.
pub(super) fn spans_job(context: &Context<'_>, candidate: &Candidate, region: &Region) -> bool {
    let (code, function) = (&context.code, region.frontier.function);
    let rank = |point: &Point| code.flow(function).rank(point.1);
    let Some(update) = region
        .points()
        .filter(|point| context.shared.writers.contains(point))
        .map(|point| rank(&point))
        .min()
        .filter(|_| candidate.risk != Risk::Race)
    else {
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
    // `active++; ...; active--` in several threads.
    let updates_twice = [candidate.head(), candidate.tail()]
        .into_iter()
        .all(|end| candidate.is_written_at(context, end) || is_updated_after(context, candidate, end));
    let brackets = candidate.unit == Unit::Address && candidate.counts.threads > 1 && updates_twice;
    most == Work::Callback || (most >= Work::Library && brackets)
}

/// Whether a node is the load of a read-modify-write.
fn is_updated_after(context: &Context<'_>, candidate: &Candidate, (function, node): Point) -> bool {
    context.code.flow(function).successors(node).iter().any(|&next| candidate.is_written_at(context, (function, next)))
}
