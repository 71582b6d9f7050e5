//! Removes coincidental interleavings from the profile's failing runs, once a complete search has verified the repairs.
//!
//! A failing run interleaves many pairs that do not cause its failure. Their statistics could otherwise add a needless lock.

use std::collections::BTreeSet;

use model::ids::SiteKey;
use model::observation::{Observations, Observed, Outcome, Victim};
use model::operation::Effect;

use crate::base::error::Failure;
use crate::project::Project;

/// `runs` are those of the test that was searched, and `repaired` the frontiers of the repairs.
pub(super) fn forget(project: &Project, runs: &Observations, repaired: &BTreeSet<[SiteKey; 2]>) -> Result<(), Failure> {
    if runs.runs.values().all(|run| run.outcome != Outcome::Failed) {
        return Ok(());
    }
    project.change_profile(|profile| {
        profile.runs.iter_mut().filter(|(id, _)| runs.runs.contains_key(id)).for_each(|(_, run)| forget_in(run, repaired));
    })
}

/// A run that interleaved no repair has failed for a reason that the search does not know, and stays as it is.
fn forget_in(run: &mut Observed, repaired: &BTreeSet<[SiteKey; 2]>) {
    let is = |key: SiteKey, site: SiteKey| Effect::ALL.iter().any(|effect| effect.of(site) == key);
    let is_repaired = |victim: &Victim| {
        let [from, to] = match *victim {
            Victim::Pair(pair) => [pair.head, pair.tail],
            Victim::Call(call) => [call; 2],
        };
        repaired.iter().any(|&[head, tail]| is(from, head) && is(to, tail))
    };
    if run.outcome == Outcome::Failed && run.interleavings.keys().any(|(victim, _)| is_repaired(victim)) {
        run.interleavings.retain(|(victim, _), _| is_repaired(victim));
    }
}

#[cfg(test)]
mod tests;
