//! One lock of a plan.
//!
//! A *repair* excludes a demonstrated failure or a harmful data race, and is always on. A *precaution* keeps any other pair atomic, and
//! pauses while it costs more than the budget allows. No lock serves both.

use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};

use super::operation::{At, Operation};
use super::pair::Pair;
use crate::base::ids::{FunctionKey, LockId, NodeId};
use crate::base::pair::Rw;
use crate::planning::address::Address;
use crate::planning::evidence::Evidence;
use crate::planning::order::Role;

/// One lock, or one family of locks keyed by address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lock {
    /// Its place in the runtime's table.
    pub id: LockId,
    /// `false` leaves all its operations out.
    #[serde(default = "enabled")]
    pub enabled: bool,
    /// Whether it may pause.
    #[serde(default)]
    pub class: Class,
    /// Why it exists, the strongest evidence first. Empty in plans of 0.6.0 and earlier.
    #[serde(default, skip_serializing_if = "is_default")]
    pub evidence: BTreeSet<Evidence>,
    /// What it protects, for people.
    pub variable: String,
    /// What it is keyed by.
    #[serde(default, skip_serializing_if = "is_default")]
    pub by: Key,
    /// What stands for it in the binary.
    #[serde(default, skip_serializing_if = "is_default")]
    pub mechanism: Mechanism,
    /// What each listed access of a keyed lock takes. Without one, it locks the accessed address, or keeps the mutexes that it holds.
    #[serde(default, skip_serializing_if = "is_default")]
    pub address: Option<Address>,
    /// The static variables of [`Mechanism::Copies`], named as in `program::Place`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub copied: Vec<String>,
    /// Whether a hold that is given up for a condition wait is taken again, before the mutex, when the wait ends.
    #[serde(default, skip_serializing_if = "is_default")]
    pub resumes: bool,
    /// Whether an exclusive hold may begin in read mode, and start again before its first side effect. No shared hold of such a lock writes.
    #[serde(default, skip_serializing_if = "is_default")]
    pub restarts: bool,
    /// Some stored plans have this key. It has no effect, and is not written.
    #[serde(default, skip_serializing)]
    pub followed: BTreeSet<FunctionKey>,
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
    /// Of a precaution: where its data is used, in its regions or not. Only threads that conflict there pin it. Empty: any wait does.
    #[serde(default, rename = "use", skip_serializing_if = "Vec::is_empty")]
    pub uses: Vec<Use>,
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

/// A use of a precaution's data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Use {
    /// Its function.
    pub function: FunctionKey,
    /// An access, or a call that is given the data.
    pub node: NodeId,
    /// What it does.
    pub does: Using,
}

/// What a [`Use`] does. Each includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Using {
    /// It reads at its address, or behind its arguments.
    Read,
    /// It writes there.
    Write,
    /// A call that may write any of the data.
    Any,
}

impl From<bool> for Using {
    fn from(writes: bool) -> Self {
        if writes { Self::Write } else { Self::Read }
    }
}

/// Whether a lock may pause.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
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
pub enum Mechanism {
    /// Its operations call the lock runtime.
    #[default]
    Lock,
    /// Each of its regions is one atomic instruction.
    Atomic,
    /// Calls that overlap have their own copies of some static variables, which carry no value between calls. The gate explores it as a lock.
    Copies,
}

fn enabled() -> bool {
    true
}

pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl Lock {
    /// An enabled repair that protects nothing yet.
    #[must_use]
    pub fn empty(id: LockId, by: Key) -> Self {
        Self {
            id,
            enabled: true,
            class: Class::Repair,
            evidence: BTreeSet::new(),
            variable: String::new(),
            by,
            mechanism: Mechanism::Lock,
            address: None,
            copied: Vec::new(),
            resumes: false,
            restarts: false,
            followed: BTreeSet::new(),
            cost: 0,
            predicted_ns: 0,
            pairs: Vec::new(),
            accesses: Vec::new(),
            uses: Vec::new(),
            operations: Vec::new(),
            order: Vec::new(),
        }
    }

    /// The variables that are copied in its place.
    #[must_use]
    pub fn copies(&self) -> &[String] {
        if self.mechanism == Mechanism::Copies { &self.copied } else { &[] }
    }

    /// Whether it keeps a mutex that the program has locked, and takes none.
    #[must_use]
    pub fn keeps_mutex(&self) -> bool {
        self.by == Key::Mutex && self.address.is_none()
    }

    /// Whether both inject the same for the same reasons, and so differ only in their counts.
    #[must_use]
    pub fn is_like(&self, other: &Self) -> bool {
        let uncounted = |lock: &Self| Self { variable: String::new(), cost: 0, predicted_ns: 0, pairs: Vec::new(), ..lock.clone() };
        uncounted(self) == uncounted(other)
    }

    /// The functions that it names, with repeats.
    pub fn functions(&self) -> impl Iterator<Item = FunctionKey> {
        let (pairs, accesses) = (self.pairs.iter().map(|pair| pair.function), self.accesses.iter().map(|access| access.function));
        let others = self.order.iter().map(|point| point.function).chain(self.uses.iter().map(|one| one.function));
        self.operations.iter().map(|operation| operation.function).chain(others).chain(pairs).chain(accesses)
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
