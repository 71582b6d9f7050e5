//! The locks of a plan file. To a [`Plan`]'s operations this adds each lock's key (one lock for all objects, one per address, or a mutex of
//! the program), each pair's tier (such as certified) and risk, and the predicted cost.
//!
//! A file of schema 1 is a repair whose locks are all [`Key::Type`] and whose pairs are all [`Tier::Certified`]. [`Repair::plan`] gives
//! the part that both schemas share.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::base::ids::{FunctionKey, LockId, NodeId};
use crate::base::pair::{Atomicity, Rw};
use crate::planning::order::Role;
use crate::planning::plan::{self, At, Operation, Plan, PlannedPair, Refused, Saving};

/// The schema of plans whose locks list their accesses.
pub const REPAIR_SCHEMA: u32 = 2;

/// Locks to inject into one build of one program.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "super::hardening::Hardening")]
pub struct Repair {
    /// [`REPAIR_SCHEMA`] or [`plan::PLAN_SCHEMA`].
    pub schema: u32,
    /// The hash of the build it was made for.
    pub build: String,
    /// See [`Plan::blocking`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub blocking: Vec<String>,
    /// See [`Plan::endings`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub endings: Vec<String>,
    /// Processor time of one run without locks, in nanoseconds; 0 if unknown.
    #[serde(default, skip_serializing_if = "is_default")]
    pub baseline_ns: u64,
    /// What interposing the program's own locks is predicted to add to it, whatever the plan.
    #[serde(default, skip_serializing_if = "is_default")]
    pub fixed_ns: u64,
    /// What became of the pairs of each risk class.
    #[serde(default, rename = "share", skip_serializing_if = "Vec::is_empty")]
    pub shares: Vec<Share>,
    /// Indexed by `LockId`.
    #[serde(default, rename = "lock")]
    pub locks: Vec<Lock>,
    /// Pairs that could be interleaved and get no lock, with the reason.
    #[serde(default)]
    pub refused: Vec<RefusedPair>,
    /// What each optimization saved.
    #[serde(default, rename = "saving")]
    pub savings: Vec<Saving>,
}

/// One lock, or one family of locks keyed by address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lock {
    /// Its place in the runtime's table.
    pub id: LockId,
    /// `false` leaves all its operations out.
    #[serde(default = "enabled")]
    pub enabled: bool,
    /// What it protects, for people.
    pub variable: String,
    /// What it is keyed by.
    #[serde(default, skip_serializing_if = "is_default")]
    pub by: Key,
    /// Whether a hold that is given up for a condition wait is taken again, before the mutex, when the wait ends.
    #[serde(default, skip_serializing_if = "is_default")]
    pub resumes: bool,
    /// Acquisitions in one profiled run.
    #[serde(default)]
    pub cost: u64,
    /// The time that it is predicted to add to one profiled run, in nanoseconds.
    #[serde(default, skip_serializing_if = "is_default")]
    pub predicted_ns: u64,
    /// The pairs that it enforces.
    #[serde(default, rename = "pair")]
    pub pairs: Vec<Pair>,
    /// The accesses that run under it. Empty in schema 1, where these are all accesses of `variable`.
    #[serde(default, rename = "access", skip_serializing_if = "Vec::is_empty")]
    pub accesses: Vec<LockedAccess>,
    /// What to inject.
    #[serde(default, rename = "operation")]
    pub operations: Vec<Operation>,
    /// If it is an injected order, and so has no operations: where it signals and waits.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub order: Vec<OrderPoint>,
}

/// One place of an injected order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OrderPoint {
    /// Its function.
    pub function: FunctionKey,
    /// Where in it.
    pub at: At,
    /// What it does.
    #[serde(rename = "do")]
    pub role: Role,
    /// `file:line (function)`.
    #[serde(default)]
    pub source: String,
}

/// What a lock is keyed by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Key {
    /// Nothing: one lock for all instances.
    #[default]
    Type,
    /// The accessed address. Operations open and close scopes; each listed access locks its address until the outermost scope closes.
    Object,
    /// A mutex of the program. Operations open and close scopes; a mutex that is held at a listed access and unlocked within the scope
    /// stays reserved for the thread until the outermost scope closes.
    Mutex,
}

/// An access that runs under a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LockedAccess {
    /// Its function.
    pub function: FunctionKey,
    /// A load, store or atomic instruction, or a call of library code.
    pub node: NodeId,
    /// What it does.
    pub rw: Rw,
}

/// An enforced pair: a [`PlannedPair`] with its tier and risk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pair {
    /// The function of both ends.
    pub function: FunctionKey,
    /// The first end.
    pub head: NodeId,
    /// The second end.
    pub tail: NodeId,
    /// What is enforced.
    pub atomicity: Atomicity,
    /// How deadlock is excluded.
    #[serde(default)]
    pub tier: Tier,
    /// The evidence that it is in danger.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub risk: Option<Risk>,
    /// How often it was observed.
    pub seen: u64,
    /// Interleaving opportunities.
    #[serde(default)]
    pub near: u64,
    /// By how many threads.
    pub threads: u32,
    /// In how many runs.
    pub runs: u32,
    /// Source of the first end: `file:line (function)`.
    pub from: String,
    /// Source of the second end.
    pub to: String,
    /// What waits on some paths between the ends; the pair is not enforced on these.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub except: Option<String>,
    /// Nodes at which the region ends early: a wait, or the next iteration of a loop around the pair.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ends_at: Vec<NodeId>,
}

/// A pair without a lock: a [`Refused`] with its risk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RefusedPair {
    /// The reason.
    pub why: String,
    /// The evidence that it is in danger.
    #[serde(default, skip_serializing_if = "is_default")]
    pub risk: Option<Risk>,
    /// What it accesses.
    pub variable: String,
    /// Source of the first end.
    pub from: String,
    /// Source of the second end.
    pub to: String,
    /// How often it was observed.
    pub seen: u64,
}

/// How deadlock is excluded for a pair.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Tier {
    /// Statically: its lock is on no cycle of the lock order, and its region reaches no known wait.
    #[default]
    Certified,
    /// At run time: a wait or a cycle ends one hold, and that is counted.
    Guarded,
}

/// The evidence that a pair is in danger, strongest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Risk {
    /// The user or a failing schedule asks for it.
    Required,
    /// Failing runs interleave it much more often than passing runs.
    Implicated,
    /// One of its accesses is in a data race.
    Race,
    /// It is free of data races, but a conflicting access could have come between its ends.
    Opportunity,
    /// Only a write that no run executed could come between its ends.
    UnrunWrite,
}

/// What became of the pairs of one risk class.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Share {
    /// The class.
    pub risk: Risk,
    /// Pairs with a lock.
    pub enforced: u64,
    /// Pairs that the time budget leaves unprotected.
    pub over_budget: u64,
    /// Pairs whose region was observed to wait or to run long.
    pub waiting: u64,
    /// Pairs that are no unit of work: passing runs interleave them, or they span iterations of a loop.
    pub not_atomic: u64,
    /// Pairs that are refused for any other reason.
    pub other: u64,
}

fn enabled() -> bool {
    true
}

pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl Lock {
    /// An enabled lock that protects nothing yet.
    #[must_use]
    pub fn empty(id: LockId, by: Key) -> Self {
        let (variable, pairs, accesses, operations, order) = Default::default();
        Self { id, enabled: true, variable, by, resumes: false, cost: 0, predicted_ns: 0, pairs, accesses, operations, order }
    }

    /// The functions that it names, with repeats.
    pub fn functions(&self) -> impl Iterator<Item = FunctionKey> {
        let (pairs, accesses) = (self.pairs.iter().map(|pair| pair.function), self.accesses.iter().map(|access| access.function));
        let order = self.order.iter().map(|point| point.function);
        self.operations.iter().map(|operation| operation.function).chain(order).chain(pairs).chain(accesses)
    }
}

impl Repair {
    /// Its operations and pairs. Injected as it stands, this takes every lock as one of [`Key::Type`].
    #[must_use]
    pub fn plan(&self) -> Plan {
        self.clone().into()
    }

    /// The predicted overhead of the enabled locks in percent, if the baseline is known.
    #[must_use]
    pub fn predicted_overhead(&self) -> Option<f64> {
        (self.baseline_ns > 0).then(|| 100.0 * self.predicted_ns() as f64 / self.baseline_ns as f64)
    }

    /// The time that the enabled locks are predicted to add to one profiled run, in nanoseconds.
    #[must_use]
    pub fn predicted_ns(&self) -> u64 {
        self.locks.iter().filter(|lock| lock.enabled).fold(self.fixed_ns, |sum, lock| sum.saturating_add(lock.predicted_ns))
    }
}

impl From<Repair> for Plan {
    fn from(Repair { schema, build, blocking, endings, locks, refused, savings, .. }: Repair) -> Self {
        let lock = |Lock { id, enabled, variable, cost, pairs, operations, .. }| {
            let pairs = pairs.into_iter().map(PlannedPair::from).collect();
            plan::Lock { id, enabled, variable, cost, pairs, operations }
        };
        let refused = refused
            .into_iter()
            .map(|RefusedPair { why, variable, from, to, seen, .. }| Refused { why, variable, from, to, seen })
            .collect();
        Self { schema, build, blocking, endings, locks: locks.into_iter().map(lock).collect(), refused, savings }
    }
}

impl From<Plan> for Repair {
    fn from(Plan { schema, build, blocking, endings, locks, refused, savings }: Plan) -> Self {
        let lock = |plan::Lock { id, enabled, variable, cost, pairs, operations }| {
            let pairs = pairs.into_iter().map(Pair::from).collect();
            Lock {
                id,
                enabled,
                variable,
                by: Key::Type,
                resumes: false,
                cost,
                predicted_ns: 0,
                pairs,
                accesses: Vec::new(),
                operations,
                order: Vec::new(),
            }
        };
        let refused = refused
            .into_iter()
            .map(|Refused { why, variable, from, to, seen }| RefusedPair { why, risk: None, variable, from, to, seen })
            .collect();
        Self { schema, build, blocking, endings, locks: locks.into_iter().map(lock).collect(), refused, savings, ..Self::default() }
    }
}

impl From<Pair> for PlannedPair {
    fn from(Pair { function, head, tail, atomicity, seen, near, threads, runs, from, to, except, .. }: Pair) -> Self {
        Self { function, head, tail, atomicity, seen, near, threads, runs, from, to, except }
    }
}

impl From<PlannedPair> for Pair {
    fn from(PlannedPair { function, head, tail, atomicity, seen, near, threads, runs, from, to, except }: PlannedPair) -> Self {
        let (tier, risk, ends_at) = (Tier::Certified, None, Vec::new());
        Self { function, head, tail, atomicity, tier, risk, seen, near, threads, runs, from, to, except, ends_at }
    }
}

impl Risk {
    /// All, strongest first.
    pub const ALL: [Self; 5] = [Self::Required, Self::Implicated, Self::Race, Self::Opportunity, Self::UnrunWrite];

    /// Whether its pairs are enforced at any cost.
    #[must_use]
    pub fn ignores_budget(self) -> bool {
        self <= Self::Implicated
    }
}

impl fmt::Display for Risk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Required => "required",
            Self::Implicated => "implicated by failing runs",
            Self::Race => "data race",
            Self::Opportunity => "race-free, can be interleaved",
            Self::UnrunWrite => "conflicting write never ran",
        })
    }
}

impl fmt::Display for Tier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Certified => "certified",
            Self::Guarded => "guarded",
        })
    }
}
