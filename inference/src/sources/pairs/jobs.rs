//! Prevents precautions from spanning the jobs that worker threads run in parallel, however short the jobs were in the profile.
//!
//! A lock held from taking a job to reporting it done serializes the workers. In production the runtime would pause it, leaving the other
//! pairs on its variables unprotected too. Under exploration it would keep the jobs from overlapping. Such a pair can still become a repair
//! if forcing its interleaving causes a failure.

use model::plan::Risk;

use super::candidate::{Candidate, Unit};
use crate::context::Context;
use crate::observed::code::Point;
use crate::observed::spans::Does;
use crate::regions::region::Region;

/// Whether nothing but accesses and locks lies between the ends.
pub(super) fn is_straight(context: &Context<'_>, region: &Region) -> bool {
    !region.interior.iter().any(|node| context.spans.has((region.frontier.function, node), Does::JOB))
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
    let within = |point: Point| match context.spans.at(point) {
        own if own.intersects(Does::HEADER | Does::CALLS_CODE) && is_end(&point) => {
            let inside = context.execution.at(point).callees.keys().flat_map(|&callee| code.points(callee));
            inside.filter(|inner| !is_end(inner)).map(|inner| context.spans.at(inner)).collect()
        }
        other => other,
    };
    // The header of a loop around the second access only leads to it.
    let leads_in = |point: &Point| code.loops(function).get(&point.1).is_some_and(|body| body.contains(region.frontier.tail));
    let does: Does = region
        .points()
        .filter(|point| (rank(point) > update || rank(point) < rank(&candidate.head())) && !leads_in(point))
        .map(within)
        .collect();
    // `active++; ...; active--` in several threads.
    let updates_twice = [candidate.head(), candidate.tail()]
        .into_iter()
        .all(|end| candidate.is_written_at(context, end) || is_updated_after(context, candidate, end));
    let brackets = candidate.unit == Unit::Address && candidate.counts.threads > 1 && updates_twice;
    does.contains(Does::CALLS_BACK) || (does.intersects(Does::JOB) && brackets)
}

/// Whether a node is the load of a read-modify-write.
fn is_updated_after(context: &Context<'_>, candidate: &Candidate, (function, node): Point) -> bool {
    context.code.flow(function).successors(node).iter().any(|&next| candidate.is_written_at(context, (function, next)))
}
