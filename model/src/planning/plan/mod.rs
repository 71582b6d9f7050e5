//! The plan: which locks to inject where. Inference writes it, people read and edit it (`plan.toml`), injection applies it.
//!
//! Each schema adds keys to the one before, so an older file reads as a plan with their defaults: in schemas 1 and 2 every lock is a
//! repair, and in schema 1 every lock is [`Key::Type`] and every pair [`Tier::Certified`]. Not here: whether a plan is right (`certificate`).

mod lock;
mod operation;
mod pair;

use alloc::string::String;
use alloc::vec::Vec;

use lock::is_default;
pub use lock::{Class, Key, Lock, LockedAccess, Mechanism, OrderPoint, Use, Using};
pub use operation::{Action, At, Operation};
pub use pair::{Pair, Refused, Risk, Share, Tier, confidence};
use serde::{Deserialize, Serialize};

use crate::base::ids::LockId;
use crate::base::memory::Strengthened;

/// The schema of the paper's algorithm, in which a lock protects all accesses of its variable.
pub const PAPER_SCHEMA: u32 = 1;
/// The schema of plans whose locks list their accesses.
pub const LISTING_SCHEMA: u32 = 2;
/// The newest schema, in which locks have a class.
pub const PLAN_SCHEMA: u32 = 3;

/// Everything that `harden` applies to one build of one program.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// The version of its form.
    pub schema: u32,
    /// The hash of the build it was made for.
    pub build: String,
    /// What precautions may add to the running program's time, in percent. `None` is the runtime's default.
    #[serde(default, skip_serializing_if = "is_default")]
    pub max_overhead: Option<f64>,
    /// The profiled runs that failed and that no repair explains.
    #[serde(default, skip_serializing_if = "is_default")]
    pub unexplained_failures: u32,
    /// Functions, by linkage name, that may wait for another thread or a peer in ways that nobody sees: before each call of one the
    /// thread gives up its injected locks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub blocking: Vec<String>,
    /// Functions, as `program::Callee::Direct` names them, that never come back to their callers and may take locks on their way to the end of the
    /// process: before each call of one the thread gives up its injected locks, since no pair's second end comes after it.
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
    /// The atomic operations that get stronger memory orders.
    #[serde(default, rename = "memory_order", skip_serializing_if = "Vec::is_empty")]
    pub memory_orders: Vec<Strengthened>,
    /// Indexed by `LockId`.
    #[serde(default, rename = "lock")]
    pub locks: Vec<Lock>,
    /// Pairs that could be interleaved and get no lock, with the reason.
    #[serde(default)]
    pub refused: Vec<Refused>,
    /// What each optimization saved.
    #[serde(default, rename = "saving")]
    pub savings: Vec<Saving>,
}

/// What one optimization of the locks' placement saved.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Saving {
    /// Its name, by which it is turned off.
    pub optimization: String,
    /// Operations that the plan would have besides.
    pub operations: u64,
    /// How many operations more would run in each profiled run, as far as counts of accesses tell.
    pub executions: u64,
}

impl Plan {
    /// The lock with this id.
    #[must_use]
    pub fn lock(&self, id: LockId) -> Option<&Lock> {
        self.locks.iter().find(|lock| lock.id == id)
    }

    /// The class of a lock.
    #[must_use]
    pub fn class(&self, lock: LockId) -> Class {
        self.lock(lock).map(|lock| lock.class).unwrap_or_default()
    }

    /// The mechanism of a lock.
    #[must_use]
    pub fn mechanism(&self, lock: LockId) -> Mechanism {
        self.lock(lock).map(|lock| lock.mechanism).unwrap_or_default()
    }

    /// The enabled locks of one class.
    pub fn of_class(&self, class: Class) -> impl Iterator<Item = &Lock> {
        self.locks.iter().filter(move |lock| lock.enabled && lock.class == class)
    }

    /// The same with every precaution switched off.
    #[must_use]
    pub fn repairs(&self) -> Self {
        let mut repairs = self.clone();
        repairs.locks.iter_mut().for_each(|lock| lock.enabled &= lock.class == Class::Repair);
        repairs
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
