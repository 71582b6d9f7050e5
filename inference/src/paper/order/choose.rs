//! A total order of the injected locks that costs little to enforce.
//!
//! The strongly connected components of the `skeleton` come in topological order. Within one, the greedy heuristic of Eades, Lin and Smyth
//! (1993) looks for an order that few edges violate. An edge's weight is the cost of reversing it: for each place where it arises, one
//! extra acquisition, plus how often the held lock is acquired there in a profiled run. Ties go to the smaller id.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionId, NodeId, VariableId};
use predictor::ordered::Gather;

use super::Tangle;
use super::graph::{LockKey, OrderGraph, Rank};
use crate::paper::facts::Facts;

/// What one more acquisition before a node costs: itself and its executions in a run.
fn cost(facts: &Facts<'_>, function: FunctionId, node: NodeId) -> i64 {
    let executions = facts.counts.of_node(facts.program, function, node).unwrap_or_default() / facts.counts.runs;
    executions.min(1 << 40).cast_signed() + 1
}

/// The place of every variable of `tangles` in the order.
pub(crate) fn rank(facts: &Facts<'_>, tangles: &[Tangle], graph: &OrderGraph) -> Rank {
    let mut weights: BTreeMap<(VariableId, VariableId), i64> = BTreeMap::new();
    for (edge, witnesses) in &graph.edges {
        if let (LockKey::Injected(held), LockKey::Injected(acquired)) = (edge.held, edge.acquired) {
            *weights.entry((held, acquired)).or_default() += witnesses.iter().map(|one| cost(facts, one.function, one.from)).sum::<i64>();
        }
    }
    let order = tangles.iter().flat_map(|tangle| sequence(tangle.variables().gather(), &weights));
    order.zip(0..).gather()
}

/// The sums of the weights of the edges out of and into a variable that is still to be placed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Balance {
    out: i64,
    into: i64,
}

/// One tangle's variables in order.
fn sequence(mut left: BTreeSet<VariableId>, weights: &BTreeMap<(VariableId, VariableId), i64>) -> Vec<VariableId> {
    let mut neighbors: BTreeMap<VariableId, Vec<(VariableId, Balance)>> = BTreeMap::new();
    let mut balance: BTreeMap<VariableId, Balance> = left.iter().map(|&variable| (variable, Balance::default())).gather();
    for &variable in &left {
        for (&(_, other), &weight) in weights.range((variable, VariableId(0))..=(variable, VariableId(u32::MAX))) {
            if left.contains(&other) {
                balance.entry(variable).or_default().out += weight;
                balance.entry(other).or_default().into += weight;
                neighbors.entry(variable).or_default().push((other, Balance { out: 0, into: weight }));
                neighbors.entry(other).or_default().push((variable, Balance { out: weight, into: 0 }));
            }
        }
    }
    let key = |variable: VariableId, b: Balance| (b.into == 0, b.out - b.into, core::cmp::Reverse(variable));
    let mut sinks: BTreeSet<VariableId> = left.iter().copied().filter(|variable| balance[variable].out == 0).gather();
    let mut queue: BTreeSet<_> = left.iter().map(|&variable| key(variable, balance[&variable])).gather();
    let (mut front, mut back): (Vec<VariableId>, Vec<VariableId>) = (Vec::new(), Vec::new());
    while !left.is_empty() {
        // All sinks there are, or else the best source.
        let (now, side): (Vec<VariableId>, _) = match queue.last() {
            Some(best) if sinks.is_empty() => (vec![best.2.0], &mut front),
            _ => (sinks.iter().rev().copied().collect(), &mut back),
        };
        side.extend(&now);
        for variable in now {
            left.remove(&variable);
            sinks.remove(&variable);
            queue.remove(&key(variable, balance[&variable]));
            for &(other, less) in neighbors.get(&variable).into_iter().flatten().filter(|(other, _)| left.contains(other)) {
                let known = balance[&other];
                queue.remove(&key(other, known));
                let now = Balance { out: known.out - less.out, into: known.into - less.into };
                balance.insert(other, now);
                queue.insert(key(other, now));
                if now.out == 0 {
                    sinks.insert(other);
                }
            }
        }
    }
    front.extend(back.into_iter().rev());
    front
}
