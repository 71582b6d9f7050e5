//! The pairs of accesses that a failing schedule interleaves, and passing ones do not.

use std::collections::BTreeMap;

use explorer::target::found::TakenStep;
use explorer::violation::{Pairs, Violation, violations};
use model::event::EventKind;
use model::ids::ThreadId;
use model::pair::{Atomicity, Rw};

use super::passing::Passing;

/// A pair that is open at the critical step is the likeliest cause, most of all on the memory of that step.
pub(super) fn likeliest(steps: &[TakenStep], critical: Option<usize>, passing: &Passing<'_>) -> Vec<Violation> {
    let mut open = separating(steps, consecutive(steps, critical), passing);
    if open.is_empty() {
        return separating(steps, consecutive(steps, None), passing);
    }
    let Some(decisive) = critical.and_then(|at| steps.get(at)?.range) else { return open };
    let on_it = |step: &TakenStep| TakenStep { range: step.range.filter(|range| range.overlaps(decisive)), ..step.clone() };
    let own: Vec<TakenStep> = steps.iter().map(on_it).collect();
    let first = separating(&own, consecutive(&own, critical), passing);
    open.retain(|other| !first.contains(other));
    [first, open].concat()
}

/// The steps in which each of these `calls` is one operation: a read accesses nothing if the same call comes to its address again.
pub(super) fn by_calls(steps: &[TakenStep], calls: &[TakenStep]) -> Vec<TakenStep> {
    let (mut steps, mut next) = (steps.to_vec(), BTreeMap::new());
    for (step, call) in steps.iter_mut().zip(calls).rev() {
        let comes_again = step.range.is_some_and(|range| next.insert((step.thread, range.address), call.site) == Some(call.site));
        step.range.take_if(|_| comes_again && step.site != call.site && step.kind.access() == Some(Rw::Read));
    }
    steps
}

/// The violations of some pairs, without those that passing schedules have too.
fn separating(steps: &[TakenStep], mut pairs: Pairs, passing: &Passing<'_>) -> Vec<Violation> {
    loop {
        let (found, count) = (violations(steps, &pairs), pairs.len());
        let sites = found.iter().filter_map(|own| Some([steps[own.first].site?, steps[own.remote].site?, steps[own.second].site?]));
        sites.filter(|&sites| passing.interleave(sites)).for_each(|[first, _, second]| _ = pairs.remove(&(first, second)));
        if pairs.len() == count {
            return found;
        }
    }
}

/// Consecutive accesses of one thread to one address, if given only those that span the step `around`. A thread that creates or joins
/// another between two accesses expects a change, so those are no pair.
fn consecutive(steps: &[TakenStep], around: Option<usize>) -> Pairs {
    let mut last: BTreeMap<ThreadId, BTreeMap<u64, usize>> = BTreeMap::new();
    let mut pairs = Pairs::new();
    for (at, step) in steps.iter().enumerate() {
        let (own, child) = (last.entry(step.thread).or_default(), step.thread);
        if [EventKind::Create { child }.code(), EventKind::Join { child }.code()].contains(&step.kind) {
            own.clear();
        }
        let Some((rw, range)) = step.kind.access().zip(step.range) else { continue };
        let Some(before) = own.insert(range.address, at) else { continue };
        if let Some(sites) = steps[before].site.zip(step.site)
            && around.is_none_or(|around| (before..=at).contains(&around))
        {
            // A remote read is serializable unless it falls between two writes.
            let both_write = rw.writes() && steps[before].kind.access().is_some_and(Rw::writes);
            pairs.insert(sites, if both_write { Atomicity::Exclusive } else { Atomicity::Read });
        }
    }
    pairs
}
