//! Decides whether the program's own locks already keep a pair atomic.
//!
//! The paper requires one lock that all accesses to the variable hold. That is too strict for recycled memory: a thread initializes a free
//! object before publishing it, under no lock or that of the free list. So an access need not hold the pair's locks if it ran often and
//! never conflicted concurrently with the pair's accesses (`Evidence::met`). Conversely, locks of one class are not enough if two accesses
//! conflicted without a common lock *instance*. An access that always ran before the memory was shared is ignored, unless the variable has
//! a single instance and no synchronization enforced that order.
//!
//! Not handled: accesses that never ran; ordering by atomics, which counts as unordered.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{SiteKey, VariableId};
use model::pair::{Atomicity, Meeting, Rw};
use model::profile::{Evidence, LockName};
use model::program::Place;
use model::recording::Drop;
use predictor::ordered::Gather;

use crate::variables::variable::Variables;

/// How often an access must have run for it to count what it never met.
const ENOUGH_TO_TELL: u64 = 64;

/// What an access held on shared memory: locks, or nobody knows, since it always came before any other thread.
type Held = Option<BTreeSet<LockName>>;

/// The accesses that ran, and how they met.
#[derive(Debug)]
pub(crate) struct Meetings<'a> {
    evidence: &'a Evidence,
    /// Nothing was left out for want of room.
    whole: bool,
    /// Sites that give objects back: what these never met was out of reach, however seldom they ran.
    ends: BTreeSet<SiteKey>,
    of_variable: BTreeMap<VariableId, Vec<(SiteKey, Held)>>,
}

impl<'a> Meetings<'a> {
    /// Collects them. `trusted` leaves of each site's locks those whose names runs have in common.
    pub(crate) fn of(evidence: &'a Evidence, variables: &Variables, trusted: impl Fn(&BTreeSet<LockName>) -> BTreeSet<LockName>) -> Self {
        let mut of_variable: BTreeMap<VariableId, Vec<(SiteKey, Held)>> = BTreeMap::new();
        for (&site, seen) in &evidence.sites {
            let locks = seen.locks.as_ref().map(&trusted);
            // A new object is made before others see it, by an order that may well be one of atomics.
            let has_one_instance = |variable: VariableId| variables.get(variable).places.iter().all(Place::is_single_instance);
            let counts = |variable: &&VariableId| locks.is_some() || has_one_instance(**variable);
            for &variable in variables.of_site(site).iter().filter(counts) {
                of_variable.entry(variable).or_default().push((site, locks.clone()));
            }
        }
        let ends = evidence.sites.keys().copied().filter(|&site| variables.gives_back(site)).gather();
        Self { evidence, ends, whole: !evidence.dropped.contains_key(Drop::TableFull.text()), of_variable }
    }

    /// The worst way in which an access met one of these.
    fn worst(&self, ends: &BTreeSet<SiteKey>, other: SiteKey) -> Option<Meeting> {
        ends.iter().filter_map(|&end| self.evidence.met.get(&(end.min(other), end.max(other))).copied()).max()
    }

    /// Whether somebody else gave the object of these accesses back, though nothing put that behind them.
    pub(crate) fn met_an_end(&self, accesses: &BTreeSet<SiteKey>) -> bool {
        self.ends.iter().any(|&end| self.worst(accesses, end).is_some())
    }

    /// Whether what is held over a pair with these accesses keeps out every access of the variable that could come between and matters: from
    /// what is to be kept READ, only those that write.
    pub(crate) fn keep_out(&self, variable: VariableId, ends: &BTreeSet<SiteKey>, held: &BTreeSet<LockName>, kept: Atomicity) -> bool {
        let matters = |site: &SiteKey| kept == Atomicity::Exclusive || self.evidence.sites.get(site).is_none_or(|seen| seen.rw != Rw::Read);
        let often = |site: &SiteKey| self.evidence.sites.get(site).is_some_and(|seen| seen.seen >= ENOUGH_TO_TELL);
        let kept_out = |(site, locks): &(SiteKey, Held)| {
            let in_common = locks.as_ref().is_none_or(|locks| !locks.is_disjoint(held));
            match self.worst(ends, *site) {
                Some(Meeting::Unordered) => false,
                Some(Meeting::UnderOneLock) => in_common,
                None => in_common || (self.whole && (often(site) || self.ends.contains(site))),
            }
        };
        let others = self.of_variable.get(&variable).into_iter().flatten().filter(|(site, _)| matters(site));
        !held.is_empty() && others.into_iter().all(kept_out)
    }
}
