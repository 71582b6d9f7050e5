//! The plan file (`plan.toml`) in full: the locks of a [`Repair`], each with its class and mechanism, and the run-time budget.
//!
//! A *repair* excludes a demonstrated failure or a harmful data race, and is always on. A *precaution* keeps any other pair atomic, and
//! pauses while it costs more than the budget allows. No lock serves both. In files of schemas 1 and 2 every lock is a repair.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::ops::{Deref, DerefMut};

use serde::{Deserialize, Serialize};

use super::address::Address;
use super::evidence::Evidence;
use super::plan::{Operation, Saving};
use super::repair::{Key, Lock, LockedAccess, OrderPoint, Pair, RefusedPair, Repair, Share, is_default};
use crate::base::ids::{FunctionKey, LockId};
use crate::base::memory::Strengthened;

/// The schema of plans whose locks have a class.
pub const HARDENING_SCHEMA: u32 = 3;

/// Everything that `harden` applies. It dereferences to its locks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "File", into = "File")]
#[non_exhaustive]
pub struct Hardening {
    /// The locks.
    pub plan: Repair,
    /// What precautions may add to the running program's time, in percent. `None` is the runtime's default.
    pub max_overhead: Option<f64>,
    /// The profiled runs that failed and that no repair explains.
    pub unexplained_failures: u32,
    /// A lock that is not listed has the default terms.
    pub terms: BTreeMap<LockId, Terms>,
    /// The atomic operations that get stronger memory orders.
    pub memory_orders: Vec<Strengthened>,
}

/// When and how one lock is enforced.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Terms {
    /// Whether it may pause.
    pub class: Class,
    /// What stands for it in the binary.
    pub mechanism: Mechanism,
    /// What each listed access of a keyed lock takes. Without one, it locks the accessed address, or keeps the mutexes that it holds.
    pub address: Option<Address>,
    /// The static variables of [`Mechanism::Copies`], named as in `program::Place`.
    #[doc(hidden)]
    pub copied: Vec<String>,
    /// Whether an exclusive hold may begin in read mode, and start again before its first side effect. No shared hold of such a lock writes.
    #[doc(hidden)]
    pub restarts: bool,
    /// The functions with its data that its regions call through pointers. A watched call follows those.
    #[doc(hidden)]
    pub followed: BTreeSet<FunctionKey>,
    /// Why it exists. Empty in plans of 0.6.0 and earlier.
    #[doc(hidden)]
    pub evidence: BTreeSet<Evidence>,
}

/// Whether a lock may pause.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Class {
    /// It is always on, and belongs in a patch.
    #[default]
    Repair,
    /// It is on for as long as it is cheap.
    Precaution,
}

/// What stands for a lock in the binary.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Mechanism {
    /// Its operations call the lock runtime.
    #[default]
    Lock,
    /// Each of its regions is one atomic instruction.
    Atomic,
    /// Calls that overlap have their own copies of some static variables, which carry no value between calls. The gate explores it as a lock.
    #[doc(hidden)]
    Copies,
}

impl Hardening {
    /// The class of a lock.
    #[must_use]
    pub fn class(&self, lock: LockId) -> Class {
        self.terms.get(&lock).map(|terms| terms.class).unwrap_or_default()
    }

    /// The mechanism of a lock.
    #[must_use]
    pub fn mechanism(&self, lock: LockId) -> Mechanism {
        self.terms.get(&lock).map(|terms| terms.mechanism).unwrap_or_default()
    }

    /// The address that a keyed lock takes, if it names one.
    #[must_use]
    pub fn address(&self, lock: LockId) -> Option<&Address> {
        self.terms.get(&lock)?.address.as_ref()
    }

    /// The variables that are copied in the place of a lock.
    #[doc(hidden)]
    #[must_use]
    pub fn copied(&self, lock: LockId) -> &[String] {
        self.terms.get(&lock).filter(|terms| terms.mechanism == Mechanism::Copies).map_or(&[], |terms| &terms.copied)
    }

    /// Why a lock exists, the strongest evidence first.
    #[doc(hidden)]
    pub fn evidence(&self, lock: LockId) -> impl Iterator<Item = Evidence> {
        self.terms.get(&lock).into_iter().flat_map(|terms| &terms.evidence).copied()
    }

    /// The precautions whose regions are watched for data races. One that keeps the program's mutex covers only what that protects already.
    #[doc(hidden)]
    pub fn watched(&self) -> impl Iterator<Item = &Lock> {
        self.of_class(Class::Precaution).filter(|lock| !lock.operations.is_empty() && !self.keeps_mutex(lock)).take(u16::MAX.into())
    }

    /// Whether a lock keeps a mutex that the program has locked, and takes none.
    #[doc(hidden)]
    #[must_use]
    pub fn keeps_mutex(&self, lock: &Lock) -> bool {
        lock.by == Key::Mutex && self.address(lock.id).is_none()
    }

    /// The functions that watched calls follow through pointers.
    #[doc(hidden)]
    #[must_use]
    pub fn followed(&self) -> BTreeSet<FunctionKey> {
        self.watched().filter_map(|lock| self.terms.get(&lock.id)).flat_map(|terms| &terms.followed).copied().collect()
    }

    /// The enabled locks of one class.
    pub fn of_class(&self, class: Class) -> impl Iterator<Item = &Lock> {
        self.locks.iter().filter(move |lock| lock.enabled && self.class(lock.id) == class)
    }

    /// The same with every precaution switched off.
    #[must_use]
    pub fn repairs(&self) -> Self {
        let mut repairs = self.clone();
        repairs.locks.iter_mut().for_each(|lock| lock.enabled &= self.class(lock.id) == Class::Repair);
        repairs
    }
}

impl Deref for Hardening {
    type Target = Repair;

    fn deref(&self) -> &Repair {
        &self.plan
    }
}

impl DerefMut for Hardening {
    fn deref_mut(&mut self) -> &mut Repair {
        &mut self.plan
    }
}

impl From<Repair> for Hardening {
    fn from(plan: Repair) -> Self {
        Self { plan, ..Self::default() }
    }
}

impl From<Hardening> for Repair {
    fn from(hardening: Hardening) -> Self {
        hardening.plan
    }
}

impl fmt::Display for Class {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Repair => "repair",
            Self::Precaution => "precaution",
        })
    }
}

/// The text form of all schemas. Schedules name a hardened build by it, so a key that a schema lacks must not be written for it.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    schema: u32,
    build: String,
    #[serde(default, skip_serializing_if = "is_default")]
    max_overhead: Option<f64>,
    #[serde(default, skip_serializing_if = "is_default")]
    unexplained_failures: u32,
    #[serde(default, skip_serializing_if = "is_default")]
    blocking: Vec<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    endings: Vec<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    baseline_ns: u64,
    #[serde(default, skip_serializing_if = "is_default")]
    fixed_ns: u64,
    #[serde(default, skip_serializing_if = "is_default")]
    share: Vec<Share>,
    #[serde(default, skip_serializing_if = "is_default")]
    memory_order: Vec<Strengthened>,
    #[serde(default)]
    lock: Vec<Entry>,
    #[serde(default)]
    refused: Vec<RefusedPair>,
    #[serde(default)]
    saving: Vec<Saving>,
}

/// A [`Lock`] with its [`Terms`].
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    id: LockId,
    enabled: Option<bool>,
    #[serde(default, skip_serializing_if = "is_default")]
    class: Option<Class>,
    #[serde(default, skip_serializing_if = "is_default")]
    evidence: BTreeSet<Evidence>,
    variable: String,
    #[serde(default, skip_serializing_if = "is_default")]
    by: Key,
    #[serde(default, skip_serializing_if = "is_default")]
    mechanism: Mechanism,
    #[serde(default, skip_serializing_if = "is_default")]
    address: Option<Address>,
    #[serde(default, skip_serializing_if = "is_default")]
    copied: Vec<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    resumes: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    restarts: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    followed: BTreeSet<FunctionKey>,
    #[serde(default)]
    cost: u64,
    #[serde(default, skip_serializing_if = "is_default")]
    predicted_ns: u64,
    #[serde(default)]
    pair: Vec<Pair>,
    #[serde(default, skip_serializing_if = "is_default")]
    access: Vec<LockedAccess>,
    #[serde(default)]
    operation: Vec<Operation>,
    #[serde(default, skip_serializing_if = "is_default")]
    order: Vec<OrderPoint>,
}

impl From<File> for Hardening {
    fn from(file: File) -> Self {
        let mut terms = BTreeMap::new();
        let lock = |entry: Entry| {
            let Entry { id, enabled, variable, by, resumes, cost, predicted_ns, pair, access, operation, order, .. } = entry;
            let own = Terms {
                class: entry.class.unwrap_or_default(),
                mechanism: entry.mechanism,
                address: entry.address,
                copied: entry.copied,
                restarts: entry.restarts,
                followed: entry.followed,
                evidence: entry.evidence,
            };
            terms.extend((!is_default(&own)).then_some((id, own)));
            let enabled = enabled.unwrap_or(true);
            Lock { id, enabled, variable, by, resumes, cost, predicted_ns, pairs: pair, accesses: access, operations: operation, order }
        };
        let locks = file.lock.into_iter().map(lock).collect();
        let File { schema, build, max_overhead, unexplained_failures, blocking, endings, baseline_ns, fixed_ns, refused, .. } = file;
        let (shares, savings) = (file.share, file.saving);
        let plan = Repair { schema, build, blocking, endings, baseline_ns, fixed_ns, shares, locks, refused, savings };
        Self { plan, max_overhead, unexplained_failures, terms, memory_orders: file.memory_order }
    }
}

impl From<Hardening> for File {
    fn from(Hardening { plan, max_overhead, unexplained_failures, mut terms, memory_orders: memory_order }: Hardening) -> Self {
        let Repair { schema, build, blocking, endings, baseline_ns, fixed_ns, shares: share, locks, refused, savings: saving } = plan;
        let entry = |Lock { id, enabled, variable, by, resumes, cost, predicted_ns, pairs, accesses, operations, order }| {
            let Terms { class, mechanism, address, copied, restarts, followed, evidence } = terms.remove(&id).unwrap_or_default();
            let (enabled, class) = (Some(enabled), (schema >= HARDENING_SCHEMA || class != Class::Repair).then_some(class));
            let (pair, access, operation) = (pairs, accesses, operations);
            Entry {
                id,
                enabled,
                class,
                evidence,
                variable,
                by,
                mechanism,
                address,
                copied,
                resumes,
                restarts,
                followed,
                cost,
                predicted_ns,
                pair,
                access,
                operation,
                order,
            }
        };
        let lock = locks.into_iter().map(entry).collect();
        Self {
            schema,
            build,
            max_overhead,
            unexplained_failures,
            blocking,
            endings,
            baseline_ns,
            fixed_ns,
            share,
            memory_order,
            lock,
            refused,
            saving,
        }
    }
}
