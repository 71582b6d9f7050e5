//! Merges two adjacent regions of one lock, by removing the `?release` and the acquisition between them.
//!
//! The lock stays held in between through an extra constraint, as for loops (`lift`). This requires that:
//!
//! - *every* path from the release reacquires the lock in the same mode, within `LONGEST` nodes that only compute and access memory, and no
//!   other path reaches those acquisitions without the lock;
//! - *no wait is added*: no other lock is taken on the path, or just before the acquisition;
//! - the regions are not in the same loop, so that merging holds no lock across iterations;
//! - it *pays*: the acquisition ran at least `OFTEN` times in the profile. Cold code costs nothing.
//!
//! Not handled: releases from which only some paths reacquire; regions of different modes.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionId, NodeId};
use model::pair::Mode;
use model::program::NodeKind;
use predictor::ordered::Gather;

use super::lift::Lift;
use crate::base::flow::Flow;
use crate::base::sets::Set;
use crate::paper::facts::Facts;
use crate::paper::placement::{Placements, Spot};
use crate::place::constraint::{Constraint, Origin};
use crate::place::operation::{EdgeAction, Placement};

/// The most nodes from the release to the acquisition.
const LONGEST: usize = 12;

/// How often an acquisition must have run, in all runs together.
const OFTEN: u64 = 256;

/// What is looked at.
struct View<'a> {
    facts: &'a Facts<'a>,
    flow: &'a Flow,
    function: FunctionId,
    placement: &'a Placement,
    /// Where the function takes which locks.
    taken: &'a BTreeSet<(Spot, NodeId)>,
    spot: Spot,
}

/// The ways from a release.
struct Ways {
    /// Where it is: the last node of the region.
    from: NodeId,
    mode: Mode,
    between: Set<NodeId>,
    /// The acquisitions that they come to.
    to: BTreeSet<NodeId>,
    /// Every edge of them.
    edges: BTreeSet<(NodeId, NodeId)>,
}

/// All regions that are worth holding on to, spot by spot.
pub(crate) fn sequences(facts: &Facts<'_>, placements: &Placements) -> Vec<Lift> {
    let mut by_function: BTreeMap<FunctionId, BTreeSet<(Spot, NodeId)>> = BTreeMap::new();
    for (&spot, placement) in &placements.spots {
        by_function.entry(spot.1).or_default().extend(placement.acquires.keys().map(|&node| (spot, node)));
    }
    let mut found = Vec::new();
    for (&spot, placement) in &placements.spots {
        let taken = &by_function[&spot.1];
        let view = View { facts, flow: &facts.flows[spot.1.index()], function: spot.1, placement, taken, spot };
        let often = |node: &NodeId| facts.counts.of_node(facts.program, spot.1, *node).is_some_and(|count| count >= OFTEN);
        if !placement.acquires.keys().any(often) {
            continue;
        }
        let ways: Vec<Ways> = placement.edges.keys().filter_map(|&(from, to)| view.ways(from, to)).collect();
        let kept = view.complete(ways.into_iter().filter(|ways| ways.to.iter().any(often)).collect());
        let saved: BTreeSet<NodeId> = kept.iter().flat_map(|ways| ways.to.iter().copied()).gather();
        let executions =
            saved.iter().filter_map(|&node| facts.counts.of_node(facts.program, spot.1, node)).sum::<u64>() / facts.counts.runs;
        let constraints = |ways: &Ways| -> Vec<Constraint> {
            let one = |&tail: &NodeId| {
                let (head, mode, interior) = (ways.from, ways.mode, ways.between.clone());
                Constraint { head, tail, mode, origin: Origin::Lift, interior }
            };
            ways.to.iter().map(one).collect()
        };
        let constraints: Vec<Constraint> = kept.iter().flat_map(constraints).collect();
        if !constraints.is_empty() {
            found.push(Lift { spot, constraints, executions });
        }
    }
    found
}

impl View<'_> {
    /// The ways over an edge that gives the lock up, if they all come to acquisitions.
    fn ways(&self, from: NodeId, to: NodeId) -> Option<Ways> {
        let mode = self.given_up(from, to)?;
        let mut ways = Ways { from, mode, between: Set::default(), to: BTreeSet::new(), edges: BTreeSet::new() };
        let mut work = vec![(from, to)];
        while let Some((before, node)) = work.pop() {
            if !ways.edges.insert((before, node)) {
                continue;
            }
            let other_is_taken = self.taken.iter().any(|&(spot, at)| at == node && spot != self.spot);
            if ways.edges.len() > LONGEST || self.flow.rank(node) <= self.flow.rank(before) || other_is_taken {
                return None;
            }
            if let Some(&acquired) = self.placement.acquires.get(&node) {
                ways.to.insert(node);
                if acquired != mode || self.flow.innermost_loop(from, node).is_some() {
                    return None;
                }
                continue;
            }
            let is_quiet = matches!(self.facts.program.function(self.function).node(node).kind, NodeKind::Block | NodeKind::Access(_));
            if !is_quiet || self.flow.successors(node).is_empty() || self.placement.running.contains_key(&node) {
                return None;
            }
            ways.between.insert(node);
            work.extend(self.flow.successors(node).iter().map(|&next| (node, next)));
        }
        Some(ways)
    }

    /// The mode of all holds that an edge gives up, if there certainly is one.
    fn given_up(&self, from: NodeId, to: NodeId) -> Option<Mode> {
        let actions = self.placement.edges.get(&(from, to))?;
        let holds = self.placement.running.get(&from).filter(|holds| !holds.none)?;
        let is_released = |label: &NodeId| actions.get(label) == Some(&EdgeAction::Release);
        let modes: BTreeSet<Mode> = holds.labels.values().flat_map(|strength| [strength.least, strength.most]).gather();
        (holds.labels.keys().all(is_released) && modes.len() == 1).then(|| modes.first().copied()).flatten()
    }

    /// Those whose acquisitions are all reached in no other way than with the lock held.
    fn complete(&self, mut all: Vec<Ways>) -> Vec<Ways> {
        loop {
            let edges: BTreeSet<(NodeId, NodeId)> = all.iter().flat_map(|ways| ways.edges.iter().copied()).gather();
            let is_known = |&from: &NodeId, to: NodeId| !self.flow.is_reachable(from) || edges.contains(&(from, to));
            let is_closed = |node: NodeId| self.flow.predecessors(node).iter().all(|from| is_known(from, node));
            let before = all.len();
            all.retain(|ways| ways.to.iter().copied().chain(ways.between.iter()).all(is_closed));
            if all.len() == before {
                return all;
            }
        }
    }
}
