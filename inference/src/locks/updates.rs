//! Extends a repair by atomic instructions to the other updates of the same memory. An update that stayed a plain load and store could
//! overwrite an atomic one, even under a mutex.
//!
//! They are matched by global or field, not by observed conflicts: a test that first inserts and then removes shows none between the two.

use std::collections::BTreeSet;

use model::program::Place;
use model::repair::Risk;
use predictor::ordered::Gather;

use super::group::Group;
use super::mechanism::{is_update, scalar};
use crate::base::sets::Set;
use crate::context::Context;
use crate::pairs::candidate::{Candidate, Unit};
use crate::pairs::region::measured;
use crate::pairs::ruled;

/// Adds to each repair by atomic instructions the other updates of the same memory that ran among threads, with their candidates.
pub(super) fn add_other_updates(context: &Context<'_>, atomic: &mut [Group], candidates: &mut Vec<Candidate>) {
    let mut known: BTreeSet<_> = atomic.iter().flat_map(|group| &group.regions).map(|region| region.frontier).gather();
    let place = |point| scalar(context, point).map(|access| (&access.place, access.bytes));
    for group in atomic {
        let places: BTreeSet<_> = group.accesses().filter_map(place).filter(|(place, _)| !matches!(place, Place::Pointer { .. })).gather();
        for (pair, counts) in &context.totals.pairs {
            let head = (pair.frontier.function, pair.frontier.head);
            let is_meant = place(head).is_some_and(|own| places.contains(&own)) && context.execution.at(head).threaded;
            if !is_meant || !is_update(context, pair.frontier) || !known.insert(pair.frontier) {
                continue;
            }
            let region = measured(context, pair.frontier, Set::default());
            let mut candidate = Candidate::new(Unit::Discipline, pair.frontier);
            candidate.add(context, [pair.first, pair.second], &Vec::from_iter(group.variables.keys().copied()), counts);
            (candidate.risk, candidate.region) = (Risk::Opportunity, Ok(region.clone()));
            ruled::apply(context, &mut candidate);
            if candidate.region.is_ok() {
                [pair.first, pair.second].into_iter().for_each(|site| group.add_access(context, site));
                group.add_region(context, &region, |_| true);
                group.regions.push(region);
                group.candidates.push(candidates.len());
            }
            candidates.push(candidate);
        }
    }
}
