//! Chooses the target interleavings of the next run: those that injected locks would forbid unless a passing run shows them.
//!
//! This is active testing (Sen, PLDI 2008; CTrigger, ASPLOS 2009; TSVD, SOSP 2019): an access that conflicts with another thread's pair,
//! but has never interleaved it, is made to do so. Targets take turns, so that an infeasible one does not starve the others.
//! Not here: how a process forces one (`runtime-rt/record/src/control/wanted.rs`).

use std::collections::{BTreeMap, BTreeSet};

use model::ids::SiteKey;
use model::pair::Atomicity;
use model::profile::Evidence;
use model::wanted::{MOST_WANTED, Wanted};

use crate::perturb::Seed;
use crate::run::Ending;

/// Every order that was never seen and could have been: an access comes between the two of a pair that it conflicts with.
#[must_use]
pub fn unseen(evidence: &Evidence) -> BTreeSet<Wanted> {
    let mut partners: BTreeMap<SiteKey, Vec<SiteKey>> = BTreeMap::new();
    for &(a, b) in evidence.met.keys() {
        partners.entry(a).or_default().push(b);
        partners.entry(b).or_default().push(a);
    }
    let writes = |site: SiteKey| evidence.sites.get(&site).is_some_and(|site| site.rw.writes());
    let locks = |site: SiteKey| evidence.sites.get(&site).and_then(|site| site.locks.as_ref());
    let mut all = BTreeSet::new();
    for (key, (pair, _)) in &evidence.pairs {
        // Until the pair has written something, it does not matter who reads.
        let is_unseen = |between: SiteKey| match pair.atomicity {
            Atomicity::None => false,
            Atomicity::Read => writes(between),
            Atomicity::Exclusive => writes(between) || writes(key.first),
        };
        let is_kept = |between: SiteKey| locks(between).is_some_and(|locks| pair.locks.intersection(locks).next().is_some());
        let met = [key.first, key.second].into_iter().filter_map(|site| partners.get(&site)).flatten().copied();
        let found = met.filter(|&between| is_unseen(between) && !is_kept(between));
        all.extend(found.map(|between| Wanted { between, second: key.second }));
    }
    all
}

/// What was tried so far.
#[derive(Clone, Debug, Default)]
pub struct Search {
    turns: BTreeMap<Wanted, Turns>,
}

/// An order's turns.
#[derive(Clone, Copy, Debug, Default)]
struct Turns {
    all: u32,
    /// In how many the run failed.
    failed: u32,
}

/// An order that was tried in so many runs that failed is not tried again: it may be what is wrong with the program.
const MOST_FAILED: u32 = 2;

impl Search {
    /// The orders for the next run: those that had the fewest turns, by chance among equals, and no two that have a site in common, as they
    /// could disturb each other. One with which a run has failed is tried alone, so that none is given up for what another did.
    #[must_use]
    pub fn choose(&self, unseen: &BTreeSet<Wanted>, seed: Seed) -> Vec<Wanted> {
        let turns = |order: &Wanted| self.turns.get(order).copied().unwrap_or_default();
        let chance = |order: &Wanted| mix(mix(seed.0 ^ order.between.0) ^ order.second.0);
        let mut waiting: Vec<Wanted> = unseen.iter().copied().filter(|order| turns(order).failed < MOST_FAILED).collect();
        waiting.sort_by_cached_key(|order| (turns(order).all, chance(order)));
        let mut chosen: Vec<Wanted> = Vec::new();
        for order in waiting {
            let beside = |other: &Wanted| {
                let is_apart = !other.is_at(order.between) && !other.is_at(order.second);
                is_apart && turns(other).failed == 0 && turns(&order).failed == 0
            };
            if chosen.len() < MOST_WANTED && chosen.iter().all(beside) {
                chosen.push(order);
            }
        }
        chosen
    }

    /// How a run ended that was to bring these about.
    pub fn tried(&mut self, orders: &[Wanted], ending: Ending) {
        for order in orders {
            let turns = self.turns.entry(*order).or_default();
            turns.all += 1;
            turns.failed += u32::from(ending != Ending::Passed);
        }
    }
}

/// The finalizer of MurmurHash3.
fn mix(mut bits: u64) -> u64 {
    bits = (bits ^ bits >> 33).wrapping_mul(0xff51_afd7_ed55_8ccd);
    bits = (bits ^ bits >> 33).wrapping_mul(0xc4ce_b9fe_1a85_ec53);
    bits ^ bits >> 33
}

#[cfg(test)]
mod tests;
