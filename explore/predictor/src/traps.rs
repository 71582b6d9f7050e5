//! Finds interleavings to force on real threads. Each (a *trap*) is two accesses of one thread, and another thread's access to put between
//! them. Real threads leave no trace, so the hybrid (lockset and happens-before) analysis uses the recorder's summary. Its pairs and links
//! (nearby accesses of one thread) give the two accesses. Its conflicts, which relaxed happens-before leaves unordered, give the third.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::SiteKey;
use model::observation::{Observations, Victim};
use model::prediction::trap::{MOST_TRAPS, Trap};
use model::profile::{LockName, PairKey};

/// The interleavings that runs have shown.
#[must_use]
pub fn observed(observations: &Observations) -> BTreeSet<Trap> {
    let trap = |&(victim, remote): &(Victim, SiteKey)| match victim {
        Victim::Pair(PairKey { first, second, .. }) => Some(Trap { first, remote, second }),
        Victim::Call(_) => None,
    };
    observations.runs.values().flat_map(|run| run.interleavings.keys().filter_map(trap)).collect()
}

/// The interleavings that other runs could show, the most promising first.
#[must_use]
pub fn candidates(observations: &Observations) -> Vec<Trap> {
    let (evidence, seen, no_locks) = (observations.profile().evidence(), observed(observations), BTreeSet::<LockName>::new());
    let mut rivals: BTreeMap<SiteKey, Vec<SiteKey>> = BTreeMap::new();
    evidence.met.keys().flat_map(|&(a, b)| [(a, b), (b, a)]).for_each(|(site, rival)| rivals.entry(site).or_default().push(rival));
    let pairs = evidence.pairs.iter().map(|(key, (pair, _))| (key, &pair.locks));
    let links =
        observations.runs.values().flat_map(|run| &run.links).filter(|(key, link)| link.unlocked > 0 && rivals.contains_key(&key.second));
    let writes = |site| evidence.sites.get(&site).is_some_and(|site| site.rw.writes());
    let mut ranked = BTreeSet::new();
    for (key, held) in pairs.chain(links.map(|(key, _)| (key, &no_locks))) {
        let (first, second) = (key.first, key.second);
        let is_excluded =
            |remote| evidence.sites.get(&remote).and_then(|site| site.locks.as_ref()).is_some_and(|locks| !locks.is_disjoint(held));
        let waited = observations.runs.values().any(|run| run.waited.contains_key(key));
        for &remote in rivals.get(&first).into_iter().flatten() {
            let trap = Trap { first, remote, second };
            if (writes(remote) || writes(first) && writes(second)) && !is_excluded(remote) {
                ranked.insert(([waited, seen.contains(&trap), key.head == key.tail, writes(first)], trap));
            }
        }
    }
    let mut known = BTreeSet::new();
    ranked.into_iter().map(|(_, trap)| trap).filter(|trap| known.insert(*trap)).collect()
}

/// Takes the traps for one run out of a list. They share no site, since they would hold each other's threads back.
pub fn take_batch(candidates: &mut Vec<Trap>) -> Vec<Trap> {
    let mut used = BTreeSet::new();
    let is_apart = |trap: &mut Trap| {
        let sites = [trap.first, trap.remote, trap.second];
        let is_apart = sites.iter().all(|site| !used.contains(site));
        used.extend(sites.into_iter().filter(|_| is_apart));
        is_apart
    };
    candidates.extract_if(.., is_apart).take(MOST_TRAPS).collect()
}
