//! Finds the races that the repair of a missing lock removes, so that they do not get a second lock.
//!
//! One forgotten mutex makes many pairs race, in every helper that the function at fault calls. Their precautions would cost far more than
//! the repair.

use model::evidence::Evidence;
use model::plan::Risk;
use predictor::ordered::set_of;

use crate::held::holds::Holds;
use crate::mechanism::group::Group;
use crate::observed::code::{Point, Site};
use crate::sources::pairs::candidate::Candidate;

/// Makes pairs without a known fault of those whose races are all removed by one of these repairs.
pub(super) fn clear_races(holds: &Holds<'_>, repairs: &[Group], candidates: &mut [Candidate]) {
    let (context, repaired) = (holds.context, set_of(repairs.iter().flat_map(|repair| &repair.candidates)));
    for repair in repairs.iter().filter(|repair| repair.takes_mutex() || repair.evidence.contains(&Evidence::ConfirmedBreak)) {
        let guards = repair.address.as_ref().filter(|_| repair.takes_mutex()).map(|own| holds.classes_at(own)).unwrap_or_default();
        // The critical sections share a lock by type, so they are among its nodes.
        let has_lock = |at: Point| repair.usage.contains_key(&at) || guards.iter().any(|&id| holds.has(id, at));
        let is_exclusive = |at: &Point| repair.usage.get(at).is_some_and(|usage| usage.exclusive) && !holds.is_locked(*at);
        let is_at_fault = |site: Site| context.execution.with_callers([site.point]).iter().any(is_exclusive);
        let is_locked = |site: Site| context.is_within(site.point, has_lock);
        let is_removed = |site: Site| {
            let mut rivals = context.shared.conflicts(site).racing.iter();
            rivals.all(|&rival| is_locked(site) && is_locked(rival) && (is_at_fault(site) || is_at_fault(rival)))
        };
        let others = candidates.iter_mut().enumerate().filter(|(n, _)| !repaired.contains(n)).map(|(_, own)| own);
        for candidate in others.filter(|own| own.risk == Risk::Race && own.sites().all(is_removed)) {
            candidate.risk = Risk::Opportunity;
        }
    }
}
