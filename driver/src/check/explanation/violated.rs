//! The pairs of accesses that a failing schedule interleaves, and passing ones do not.

use std::collections::BTreeMap;

use explorer::protocol::found::TakenStep;
use explorer::violation::{Pairs, Violation, violations};
use model::event::EventKind;
use model::ids::{SiteKey, ThreadId};
use model::pair::{Atomicity, Rw};

use super::passing::Passing;

/// The likeliest cause comes first.
pub(super) fn likeliest(steps: &[TakenStep], critical: Option<usize>, passing: &Passing<'_>) -> Vec<Violation> {
    let mut found = at_critical(steps, critical, passing);
    if let Some(origin) = found.first().and_then(|&late| origin(steps, late, passing)) {
        found.retain(|other| *other != origin);
        found.insert(0, origin);
    }
    found
}

/// The pairs that are interleaved at the critical step, or else anywhere. Unlike [`likeliest`], this needs no passing schedule, so the two
/// can differ.
pub(crate) fn candidates(steps: &[TakenStep], critical: Option<usize>) -> Vec<Violation> {
    let open = violations(steps, &consecutive(steps, critical));
    if open.is_empty() { violations(steps, &consecutive(steps, None)) } else { open }
}

/// The earlier pair without which the accesses of this one would not have met, as when two threads have drawn the same slot.
fn origin(steps: &[TakenStep], late: Violation, passing: &Passing<'_>) -> Option<Violation> {
    let (before, [first, remote, _]) = (&steps[..late.remote], sites(steps, late)?);
    // Accesses of different extents can meet without having one address.
    steps[late.first].range.filter(|&range| Some(range) == steps[late.remote].range)?;
    let leads_to_it = |early: &Violation| sites(steps, *early).is_some_and(|early| passing.meet_only_after(early, [first, remote]));
    violations(before, &consecutive(before, None)).into_iter().find(leads_to_it)
}

fn sites(steps: &[TakenStep], Violation { first, remote, second }: Violation) -> Option<[SiteKey; 3]> {
    Some([steps[first].site?, steps[remote].site?, steps[second].site?])
}

/// Those that are open at the critical step, most of all on the memory of that step.
fn at_critical(steps: &[TakenStep], critical: Option<usize>, passing: &Passing<'_>) -> Vec<Violation> {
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
        let sites = found.iter().filter_map(|&own| sites(steps, own));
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
