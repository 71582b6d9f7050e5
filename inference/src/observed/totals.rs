//! All runs folded into one, with keys resolved to sites of the user's code.
//!
//! Failing runs show what exists and what conflicts, like any other. Their interleavings are kept apart, and costs leave them out.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionId, NodeId, SiteKey};
use model::observation::{Link, Observations, Observed, Outcome, Victim};
use model::operation::Effect;
use model::pair::Meeting;
use model::profile::{LockName, PairKey, Run, SiteEvidence};

use super::code::{Code, Point, Site};

/// The frontier of a pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Frontier {
    pub(crate) function: FunctionId,
    pub(crate) head: NodeId,
    pub(crate) tail: NodeId,
}

/// Two accesses with their frontier.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Pair {
    pub(crate) frontier: Frontier,
    pub(crate) first: Site,
    pub(crate) second: Site,
}

/// The entries whose frontier lies in a function.
pub(crate) fn pairs_in<T>(pairs: &BTreeMap<Pair, T>, function: FunctionId) -> impl Iterator<Item = (&Pair, &T)> {
    let least = Site { point: (FunctionId(0), NodeId(0)), effect: Effect::ALL[0] };
    let start = Pair { frontier: Frontier { function, head: NodeId(0), tail: NodeId(0) }, first: least, second: least };
    pairs.range(start..).take_while(move |(pair, _)| pair.frontier.function == function)
}

/// How often a pair was observed, and how.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) seen: u64,
    pub(crate) shared: u64,
    pub(crate) near: u64,
    pub(crate) waited: u64,
    /// 0 where threads are not counted.
    pub(crate) threads: u32,
    pub(crate) runs: u32,
    /// Whether it was seen outside a single critical section: on private memory, and on shared memory.
    unlocked: [bool; 2],
}

/// The runs, by number, in which one remote site interleaved one pair.
#[derive(Clone, Debug, Default)]
pub(crate) struct Interleaved {
    pub(crate) undisturbed: BTreeSet<usize>,
    pub(crate) perturbed: BTreeSet<usize>,
    pub(crate) failed: BTreeSet<usize>,
    /// How often it happened in passing runs.
    pub(crate) harmless: u64,
}

/// Interleavings by remote site.
pub(crate) type Remotes = BTreeMap<Site, Interleaved>;

/// All runs.
#[derive(Debug, Default)]
pub(crate) struct Totals {
    pub(crate) runs: BTreeMap<Outcome, usize>,
    pub(crate) sites: BTreeMap<Site, SiteEvidence>,
    /// In how many runs each site ran.
    pub(crate) site_runs: BTreeMap<Site, u32>,
    pub(crate) pairs: BTreeMap<Pair, Counts>,
    /// The locks that were always held across a pair on shared memory, by its frontier and first access.
    pub(crate) held_across: BTreeMap<(Frontier, Site), BTreeSet<LockName>>,
    /// With whether the second access went through the pointer that the first loaded.
    pub(crate) links: BTreeMap<Pair, (Counts, bool)>,
    pub(crate) conflicts: BTreeMap<(Site, Site), Meeting>,
    pub(crate) weakly_ordered: BTreeSet<(Site, Site)>,
    pub(crate) together: BTreeSet<(Site, Site)>,
    pub(crate) interleaved: BTreeMap<Pair, Remotes>,
    pub(crate) torn: BTreeMap<Site, Remotes>,
}

impl Counts {
    /// Whether it always lay in one critical section. A program need not lock what it has not shared yet.
    pub(crate) fn is_locked(&self) -> bool {
        !self.unlocked[usize::from(self.shared > 0)]
    }

    /// Adds other accesses under the same frontier.
    pub(crate) fn add(&mut self, other: &Self) {
        self.seen += other.seen;
        self.shared += other.shared;
        self.near += other.near;
        self.waited += other.waited;
        (self.threads, self.runs) = (self.threads.max(other.threads), self.runs.max(other.runs));
        self.unlocked = [0, 1].map(|n| self.unlocked[n] | other.unlocked[n]);
    }

    fn add_run(&mut self, other: &Self) {
        self.add(other);
        self.runs += 1;
    }
}

impl Interleaved {
    pub(crate) fn add(&mut self, other: &Self) {
        self.undisturbed.extend(&other.undisturbed);
        self.perturbed.extend(&other.perturbed);
        self.failed.extend(&other.failed);
        self.harmless += other.harmless;
    }
}

impl Totals {
    pub(crate) fn of(code: &Code<'_>, observations: &Observations) -> Self {
        let mut totals = Self::default();
        observations.paper.runs.values().for_each(|run| totals.add_run(code, run));
        for (number, observed) in observations.runs.values().enumerate() {
            *totals.runs.entry(observed.outcome).or_default() += 1;
            totals.add_run(code, &observed.run);
            totals.add_counters(code, number, observed);
        }
        totals
    }

    pub(crate) fn runs(&self, outcome: Outcome) -> usize {
        self.runs.get(&outcome).copied().unwrap_or_default()
    }

    /// Whether a site held some lock whenever it accessed shared memory.
    pub(crate) fn is_locked(&self, site: &Site) -> bool {
        self.sites.get(site).and_then(|seen| seen.locks.as_ref()).is_some_and(|locks| !locks.is_empty())
    }

    /// The accesses that were recorded at a node.
    pub(crate) fn recorded(&self, point: Point) -> impl Iterator<Item = Site> {
        Effect::ALL.into_iter().map(move |effect| Site { point, effect }).filter(|site| self.sites.contains_key(site))
    }

    fn add_run(&mut self, code: &Code<'_>, run: &Run) {
        for (site, seen) in run.sites.iter().filter_map(|(key, seen)| Some((code.site(*key)?, seen))) {
            *self.site_runs.entry(site).or_default() += 1;
            self.sites.entry(site).and_modify(|known| absorb(known, seen)).or_insert_with(|| seen.clone());
        }
        for (pair, seen) in run.pairs.iter().filter_map(|(key, seen)| Some((pair(code, key)?, seen))) {
            let unlocked = [true, seen.shared > 0].map(|counts| counts && seen.locks.is_empty());
            let counts =
                Counts { seen: seen.seen, shared: seen.shared, near: seen.near, threads: seen.threads, unlocked, ..Counts::default() };
            self.pairs.entry(pair).or_default().add_run(&counts);
            if seen.shared > 0 {
                let held = self.held_across.entry((pair.frontier, pair.first)).or_insert_with(|| seen.locks.clone());
                held.retain(|lock| seen.locks.contains(lock));
            }
        }
        for (sites, &meeting) in run.met.iter().filter_map(|(keys, meeting)| Some((both(code, keys)?, meeting))) {
            self.conflicts.entry(sites).and_modify(|known| *known = meeting.max(*known)).or_insert(meeting);
        }
        self.together.extend(run.together.iter().filter_map(|keys| both(code, keys)));
    }

    fn add_counters(&mut self, code: &Code<'_>, number: usize, observed: &Observed) {
        self.weakly_ordered.extend(observed.weakly_ordered.iter().filter_map(|keys| both(code, keys)));
        for (pair, count) in observed.waited.iter().filter_map(|(key, count)| Some((pair(code, key)?, count))) {
            self.pairs.entry(pair).or_default().waited += count;
        }
        for (key, &Link { unlocked, locked, dereferences }) in &observed.links {
            let Some(pair) = pair(code, key) else { continue };
            let (counts, through_pointer) = self.links.entry(pair).or_default();
            counts.add_run(&Counts { seen: unlocked + locked, unlocked: [unlocked > 0; 2], ..Counts::default() });
            *through_pointer |= dereferences;
        }
        for ((victim, remote), &count) in &observed.interleavings {
            let remotes = match victim {
                Victim::Pair(key) => pair(code, key).map(|pair| self.interleaved.entry(pair).or_default()),
                Victim::Call(key) => code.site(*key).map(|site| self.torn.entry(site).or_default()),
            };
            let Some((remotes, remote)) = remotes.zip(code.site(*remote)) else { continue };
            let known = remotes.entry(remote).or_default();
            let (runs, harmless) = match observed.outcome {
                Outcome::Undisturbed => (&mut known.undisturbed, count),
                Outcome::Perturbed => (&mut known.perturbed, count),
                Outcome::Failed => (&mut known.failed, 0),
            };
            runs.insert(number);
            known.harmless += harmless;
        }
    }
}

/// Locks in libraries, on stacks and in other test programs have other names in each process, so a site stays locked if it is in each.
fn absorb(known: &mut SiteEvidence, seen: &SiteEvidence) {
    let is_renamed = known.locks.as_ref().zip(seen.locks.as_ref()).is_some_and(|(a, b)| !b.is_empty() && a.is_disjoint(b));
    let kept = is_renamed.then(|| known.locks.clone());
    known.absorb(seen);
    if let Some(kept) = kept {
        known.locks = kept;
    }
}

fn both(code: &Code<'_>, &(a, b): &(SiteKey, SiteKey)) -> Option<(Site, Site)> {
    code.site(a).zip(code.site(b))
}

fn pair(code: &Code<'_>, key: &PairKey) -> Option<Pair> {
    let ((function, head), (other, tail)) = code.point(key.head).zip(code.point(key.tail))?;
    let (first, second) = both(code, &(key.first, key.second))?;
    // The library keeps use counts consistent by itself.
    let is_internal = (code.is_use_count(first) || code.is_use_count(second)) && !code.tests_use_count(first);
    (function == other && !is_internal).then_some(Pair { frontier: Frontier { function, head, tail }, first, second })
}
