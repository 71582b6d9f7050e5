//! The profile file in full: passing and failing runs, each with the interleavings that it showed and what its code cost.
//!
//! Like [`Profile`], which it wraps, it is a set of runs, so merging is a union. A file in the format [`crate::base::wire::PROFILE`] holds
//! only [`Observations::paper`]: the passing runs that were recorded by address only.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;

use serde::{Deserialize, Serialize};

use crate::base::ids::{FunctionKey, RunId, SiteKey};
use crate::base::wire::Kind;
use crate::profiling::profile::{PairKey, Profile, Run};

/// The frame of a profile file that holds [`Observations`].
pub const OBSERVATIONS: Kind = Kind { tag: *b"prof", version: 7 };

/// Everything that was learned about one program.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Observations {
    /// Passing runs that were recorded by address only.
    pub paper: Profile,
    /// Runs that were recorded by operation.
    pub runs: BTreeMap<RunId, Observed>,
    /// The functions that shared memory with other threads, as `NAME (FILE)`: a key alone cannot say which function an edit changed.
    pub functions: BTreeMap<FunctionKey, String>,
}

/// One process that was recorded by operation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Observed {
    /// How it ran and ended.
    pub outcome: Outcome,
    /// How long the same workload takes without instrumentation, if that was measured.
    pub baseline: Option<Baseline>,
    /// Its pairs and sites.
    pub run: Run,
    /// Calls, function entries, and accesses that took time or ran unrecorded.
    pub activity: BTreeMap<SiteKey, Activity>,
    /// The dynamic call graph: how often a call entered a function (`operation::entry_of`).
    pub calls: BTreeMap<(SiteKey, SiteKey), u64>,
    /// Unserializable interleavings, by remote site.
    pub interleavings: BTreeMap<(Victim, SiteKey), u64>,
    /// How often the thread waited within a pair.
    pub waited: BTreeMap<PairKey, u64>,
    /// Accesses of one thread that followed each other closely.
    pub links: BTreeMap<PairKey, Link>,
    /// Conflicting accesses that only an unrelated mutex or atomic ordered.
    pub weakly_ordered: BTreeSet<(SiteKey, SiteKey)>,
}

/// The three kinds of runs whose evidence is counted apart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Outcome {
    /// It passed without injected delays.
    #[default]
    Undisturbed,
    /// It passed with injected delays.
    Perturbed,
    /// It failed.
    Failed,
}

/// The duration of an uninstrumented run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Baseline {
    /// Processor time of all threads, in nanoseconds.
    pub cpu_ns: u64,
    /// Elapsed time, in nanoseconds.
    pub wall_ns: u64,
}

/// What a remote access interleaved.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Victim {
    /// Two accesses to one address.
    Pair(PairKey),
    /// One execution of a library call.
    Call(SiteKey),
}

/// How often a site ran and how long it took.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Activity {
    /// Recorded executions of a call or function.
    pub ran: u64,
    /// Estimated unrecorded executions of its basic block or function.
    pub skipped: u64,
    /// Recorded executions in which the thread waited.
    pub waited: u64,
    /// Recorded accesses that followed a conflicting one by another thread.
    pub migrated: u64,
    /// Typical time from it to the next hook, in nanoseconds; 0 if it was not timed, 1 if too short to tell.
    pub gap_ns: u64,
    /// Whether it ran after the first thread was created, or created one.
    pub threaded: bool,
    /// Whether a thread spun on it, or polled descriptors in it.
    pub spun: bool,
}

/// Sampled counts of two accesses that followed each other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    /// With no lock held from one to the other.
    pub unlocked: u64,
    /// Within one critical section.
    pub locked: u64,
    /// Whether the second went through the pointer that the first loaded.
    pub dereferences: bool,
}

impl Activity {
    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Self) {
        self.ran += other.ran;
        self.skipped += other.skipped;
        self.waited += other.waited;
        self.migrated += other.migrated;
        self.threaded |= other.threaded;
        self.spun |= other.spun;
    }
}

impl Observed {
    /// Drops what is about other code.
    fn restrict(&mut self, has: impl Fn(&SiteKey) -> bool) {
        let has_pair = |key: &PairKey| [key.head, key.first, key.second].iter().all(&has);
        let has_both = |(a, b): &(SiteKey, SiteKey)| has(a) && has(b);
        self.run.sites.retain(|site, _| has(site));
        self.run.pairs.retain(|key, _| has_pair(key));
        self.run.together.retain(has_both);
        self.run.met.retain(|sites, _| has_both(sites));
        self.activity.retain(|site, _| has(site));
        self.calls.retain(|sites, _| has_both(sites));
        self.interleavings.retain(|(_, remote), _| has(remote));
        self.waited.retain(|key, _| has_pair(key));
        self.links.retain(|key, _| has_pair(key));
        self.weakly_ordered.retain(has_both);
    }
}

impl Observations {
    /// Keeps what is about these sites, and the processes that ran any of them.
    pub fn restrict(&mut self, has: impl Fn(&SiteKey) -> bool) {
        self.runs.values_mut().for_each(|observed| observed.restrict(&has));
        self.runs.retain(|_, observed| !observed.run.sites.is_empty());
        self.paper.runs.retain(|_, run| run.sites.keys().any(&has));
    }

    /// Set union.
    pub fn merge(&mut self, other: Self) {
        self.paper.merge(other.paper);
        self.functions.extend(other.functions);
        for (id, run) in other.runs {
            self.runs.entry(id).or_insert(run);
        }
    }

    /// The passing runs of both kinds.
    pub fn passing(&self) -> impl Iterator<Item = (RunId, &Run)> {
        let passed = self.runs.iter().filter(|(_, observed)| observed.outcome != Outcome::Failed);
        passed.map(|(id, observed)| (*id, &observed.run)).chain(self.paper.runs.iter().map(|(id, run)| (*id, run)))
    }

    /// The passing runs as a profile.
    #[must_use]
    pub fn profile(&self) -> Profile {
        Profile { runs: self.passing().map(|(id, run)| (id, run.clone())).collect() }
    }
}
