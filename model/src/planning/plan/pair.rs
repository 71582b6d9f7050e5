//! The pairs that a plan enforces or refuses, with the evidence for each.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::base::ids::{FunctionKey, NodeId};
use crate::base::pair::Atomicity;

/// An enforced pair.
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
    /// In how many of these another thread was near enough to interleave (`profile::PairEvidence::near`).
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

/// A pair without a lock.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Refused {
    /// The reason.
    pub why: String,
    /// The evidence that it is in danger.
    #[serde(default, skip_serializing_if = "Option::is_none")]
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

impl Pair {
    /// How sure it is that what was never seen between the ends is not meant to be there, in per cent.
    #[must_use]
    pub fn confidence(&self) -> u64 {
        confidence(self.near)
    }
}

/// How sure it is, in per cent, that what did not happen any of the `near` times when it could have is not meant to happen: by Laplace's rule
/// of succession, the chance that the next time ends as all those before.
#[must_use]
pub fn confidence(near: u64) -> u64 {
    let near = near.min(u64::MAX / 200);
    (near + 1) * 100 / (near + 2)
}

impl Risk {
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

#[cfg(test)]
mod tests {
    #[test]
    fn confidence_grows_with_every_time_that_another_thread_was_near() {
        assert_eq!([0, 1, 8, 98, u64::MAX].map(super::confidence), [50, 66, 90, 99, 99]);
    }
}
