//! Why a hardened build allowed a pair of accesses to be interleaved, according to the plan that was applied and the profile.
//!
//! A plan identifies a pair by its *frontier*: the two operations in one function that make the accesses, directly or through calls. The
//! profile maps accesses to frontiers. Pairs that inference refused to protect are listed only by source line, and are matched by that.

use std::collections::{BTreeMap, BTreeSet};

use explorer::protocol::page::EarlyEnd;
use model::cause::Cause;
use model::ids::{FunctionId, LockId, NodeId, SiteKey};
use model::pair::Atomicity;
use model::plan::{Pair, Plan};
use model::profile::Evidence;
use model::program::Program;

use crate::base::wording::readable;

/// Why no lock kept another thread out of a pair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unprotected {
    /// Its lock is switched off in the plan.
    Disabled(LockId),
    /// Its lock was released early or revoked during the exploration.
    Released(LockId, Cause),
    /// Inference refused it, for this reason.
    Refused(String),
    /// Its lock is not held on paths through this operation, which may wait.
    Excepted(LockId, String),
    /// It has a lock, which does not exclude the remote access.
    NotExcluded(LockId),
    /// Passing runs interleaved it too.
    LearnedAsLegal,
    /// The profile has it, but the plan neither enforces nor refuses it.
    NotPlanned,
    /// It lies inside the C++ library, whose accesses the profile attributes to calls that a schedule does not show.
    InLibrary,
    /// No profiling run executed it.
    NeverObserved,
    /// The plan does not list it, and the profile cannot be read.
    NoProfile,
}

/// What is known about the protection of a hardened build.
pub(super) struct Protection<'a> {
    pub(super) plan: &'a Plan,
    pub(super) program: &'a Program,
    pub(super) sites: BTreeMap<SiteKey, (FunctionId, NodeId)>,
    pub(super) evidence: Option<Evidence>,
    pub(super) early_ends: &'a [EarlyEnd],
}

impl Protection<'_> {
    /// Why these two accesses to `variable` could be interleaved.
    pub(super) fn explain(&self, accesses: (SiteKey, SiteKey), variable: Option<&str>) -> Unprotected {
        let observed: Vec<_> =
            self.evidence.iter().flat_map(|evidence| &evidence.pairs).filter(|(key, _)| (key.first, key.second) == accesses).collect();
        let frontiers = observed.iter().map(|(key, _)| (key.head, key.tail)).chain([accesses]);
        let ends: Vec<_> = frontiers.filter_map(|(head, tail)| Some([*self.sites.get(&head)?, *self.sites.get(&tail)?])).collect();
        let is_other = |name: &str| !variable.is_some_and(|variable| readable(name).contains(variable));

        let is_it = |pair: &&Pair| {
            let planned = [(pair.function, pair.head), (pair.function, pair.tail)];
            ends.iter().any(|ends| ends.map(|(function, node)| (self.program.function(function).key, node)) == planned)
        };
        let planned = self.plan.locks.iter().filter_map(|lock| Some((lock, lock.pairs.iter().find(is_it)?)));
        let planned = planned.min_by_key(|(lock, _)| is_other(&lock.variable));

        let lines: BTreeSet<_> =
            ends.iter().map(|ends| ends.map(|(function, node)| line(&self.program.function(function).place_of(node)))).collect();
        let refused = self.plan.refused.iter().filter(|pair| lines.contains(&[line(&pair.from), line(&pair.to)]));
        let refused = refused.min_by_key(|pair| is_other(&pair.variable));

        match (planned, refused) {
            (Some((lock, _)), _) if !lock.enabled => Unprotected::Disabled(lock.id),
            (Some((lock, _)), _) if let Some(end) = self.early_ends.iter().find(|end| end.lock == lock.id) => {
                Unprotected::Released(lock.id, end.why)
            }
            (_, Some(pair)) => Unprotected::Refused(pair.why.clone()),
            (Some((lock, pair)), None) => {
                pair.except.clone().map_or(Unprotected::NotExcluded(lock.id), |wait| Unprotected::Excepted(lock.id, wait))
            }
            (None, None) if self.evidence.is_none() => Unprotected::NoProfile,
            (None, None) if observed.is_empty() && lines.iter().flatten().any(|line| line.contains("/include/c++/")) => {
                Unprotected::InLibrary
            }
            (None, None) if observed.is_empty() => Unprotected::NeverObserved,
            (None, None) if observed.iter().any(|(_, (pair, _))| pair.atomicity == Atomicity::None) => Unprotected::LearnedAsLegal,
            (None, None) => Unprotected::NotPlanned,
        }
    }
}

/// `FILE:LINE` of a plan's `FILE:LINE (FUNCTION)`.
fn line(place: &str) -> String {
    readable(place.split(" (").next().unwrap_or(place))
}
