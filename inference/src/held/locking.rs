//! What one function does to mutexes, and which of them it holds at each node.
//!
//! A mutex that is held on some path counts as held. After `if (c) unlock(m);`, with no `else` and no other lock operation, `m` counts as
//! released on both paths, since it was presumably locked under the same condition. A function that unlocks a mutex without locking it is
//! assumed to hold it on entry.

use std::collections::{BTreeMap, BTreeSet};

use fixedbitset::FixedBitSet;
use model::ids::{FunctionId, NodeId};
use predictor::ordered::{Gather, map_of, set_of};

use super::paths::{Path, Root};
use crate::base::sets::Set;
use crate::context::Context;

pub(super) const ENTRY: NodeId = NodeId(0);

/// What a node does to a mutex, itself or in a callee.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Operation {
    Unlock,
    /// It waits for it and does nothing before.
    Lock,
    /// It gets it otherwise: by trying, or after other work.
    Get,
    /// It gets it as a reader.
    Share,
    /// A callee returns with it on some paths only. This counts if the caller unlocks it.
    MayGet,
    /// A callee unlocks it on some paths only, in a call of its own. This is an unlock if the caller takes it.
    MayUnlock,
    /// It initializes or destroys it.
    Manage,
}

impl Operation {
    /// Whether the node leaves its thread with the mutex, unless it tries and fails.
    pub(crate) fn acquires(self) -> bool {
        matches!(self, Self::Lock | Self::Get | Self::Share)
    }
}

pub(super) type Steps = Vec<(Operation, Path)>;

/// One function.
#[derive(Default)]
pub(super) struct Locking {
    pub(super) steps: BTreeMap<NodeId, Steps>,
    /// Each acquisition with its node.
    pub(super) holds: Vec<(NodeId, Path)>,
    /// Those on arrival at a node, by number.
    pub(super) arriving: BTreeMap<NodeId, FixedBitSet>,
    /// What a call of it does.
    pub(super) summary: Steps,
}

impl Locking {
    /// Finds what is held where, given the holds at the entry. Returns the mutexes that it unlocks although no path has locked them.
    pub(super) fn follow(&mut self, context: &Context<'_>, function: FunctionId, inherited: Vec<Path>) -> Vec<Path> {
        let (flow, steps) = (context.code.flow(function), &self.steps);
        let all = || steps.iter().flat_map(|(&node, own)| own.iter().map(move |(operation, mutex)| (node, *operation, mutex)));
        let taken = all().filter(|step| step.1.acquires() || step.1 == Operation::MayGet);
        let holds: Vec<(NodeId, Path)> =
            inherited.into_iter().map(|mutex| (ENTRY, mutex)).chain(taken.map(|(node, _, mutex)| (node, mutex.clone()))).collect();
        let unlocks = || all().filter(|step| step.1 == Operation::Unlock);
        let joins: Vec<(NodeId, &Path)> = unlocks()
            .filter_map(|(node, _, mutex)| Some((flow.after_optional(node, |other| steps.contains_key(&other))?, mutex)))
            .collect();
        // The holds that an unlock ends: of the same path, or else the same name, or else of a mutex that only a guard knows.
        let ended = |held: &FixedBitSet, mutex: &Path| {
            let tests: [&dyn Fn(&Path) -> bool; 3] =
                [&|own| own.is(mutex), &|own| is_alike(own, mutex), &|own| is_vague(own) || is_vague(mutex)];
            let mut found = tests.iter().map(|test| Vec::from_iter(held.ones().filter(|&n| test(&holds[n].1))));
            found.find(|found| !found.is_empty()).unwrap_or_default()
        };
        let mut arriving = map_of([(ENTRY, FixedBitSet::with_capacity(holds.len()))]);
        let mut work = set_of([flow.rank(ENTRY)]);
        while let Some((_, node)) = work.pop_first() {
            let mut held = arriving[&node].clone();
            for (_, mutex) in steps.get(&node).into_iter().flatten().filter(|step| step.0 == Operation::Unlock) {
                ended(&held, mutex).into_iter().for_each(|n| held.remove(n));
            }
            held.extend((0..holds.len()).filter(|&n| holds[n].0 == node));
            for &next in flow.successors(node) {
                let mut kept = held.clone();
                for (_, mutex) in joins.iter().filter(|join| join.0 == next) {
                    held.ones().filter(|&n| holds[n].1.is(mutex)).for_each(|n| kept.remove(n));
                }
                work.extend(arriving.get(&next).is_none_or(|known| !kept.is_subset(known)).then(|| flow.rank(next)));
                arriving.entry(next).or_default().union_with(&kept);
            }
        }
        let unmatched = unlocks().filter(|&(node, _, mutex)| arriving.get(&node).is_some_and(|held| ended(held, mutex).is_empty()));
        let is_the_callers = |mutex: &&Path| !matches!(mutex.root, Root::Local(_));
        // A later unlock of what the function locks itself is on a path that cannot be taken.
        let leads_to = |from: NodeId, to: NodeId| flow.rank(from) < flow.rank(to) && flow.between(from, to, &Set::default()).is_some();
        let is_locked_before = |node: NodeId, mutex: &Path| holds.iter().any(|(since, own)| is_alike(own, mutex) && leads_to(*since, node));
        let unmatched: BTreeSet<&Path> =
            unmatched.filter(|step| !is_locked_before(step.0, step.2)).map(|step| step.2).filter(is_the_callers).gather();
        let unmatched = unmatched.into_iter().cloned().collect();
        arriving.retain(|_, held| !held.is_clear());
        (self.holds, self.arriving) = (holds, arriving);
        unmatched
    }
}

/// Whether a path may be that of any mutex.
pub(super) fn is_vague(path: &Path) -> bool {
    path.name.is_none() || matches!(path.root, Root::Local(_))
}

pub(super) fn is_alike(one: &Path, other: &Path) -> bool {
    one.is(other) || (one.name.is_some() && one.name == other.name)
}
