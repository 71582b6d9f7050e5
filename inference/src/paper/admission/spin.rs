//! Detects loops that may spin on a variable. A lock held around one would block the write that ends it.
//!
//! A loop that reads the variable and never writes it is assumed to spin, unless it is *counted* (`model::program::Counted`): a counter
//! that advances in each iteration reaches its bound whatever other threads do. Inner cycles that avoid its test must not spin either.
//!
//! Pairs that span a back edge are checked before placement, and all loops under a lock are checked after it.
//! Not handled: loops that wait for one variable while the lock of another is held.

use model::ids::{FunctionId, NodeId};
use model::program::Counted;

use super::pair::{Admission, AdmittedPair};
use crate::base::flow::Flow;
use crate::base::sets::Set;
use crate::paper::calls::summary::{Touch, Touching};
use crate::paper::facts::Facts;

/// The most turns, on average, of a loop that counts for a region to last for all of it.
const LONGEST: u64 = 4096;

/// Refuses the pairs that would be held around a loop that waits for the variable to change, or around one that counts for long.
pub(crate) fn refuse_spins(facts: &Facts<'_>, writing: &mut Touching<'_>, admission: &mut Admission) {
    let mut reading = Touching::of(facts.calls, facts.accesses, Touch::Reads);
    let spinning = admission.pairs.iter().filter_map(|pair| Some((pair.clone(), spins(facts, writing, &mut reading, pair)?)));
    admission.give_up(facts, &Vec::from_iter(spinning));
}

/// Whether a pair closes a loop in which nothing but itself could write the variable, and why it cannot be held around that.
fn spins(facts: &Facts<'_>, writing: &mut Touching<'_>, reading: &mut Touching<'_>, pair: &AdmittedPair) -> Option<String> {
    let flow = &facts.flows[pair.function.index()];
    if flow.rank(pair.head) < flow.rank(pair.tail) {
        return None;
    }
    let body = flow.innermost_loop(pair.head, pair.tail)?;
    let retries = |node| pair.head == pair.tail && node == pair.head && is_atomic(facts, pair, node);
    if body.iter().any(|node| !retries(node) && facts.touches(writing, pair.variable, pair.function, node)) {
        return None;
    }
    let mut reads = |inner: &Set<NodeId>| inner.iter().any(|node| facts.touches(reading, pair.variable, pair.function, node));
    if waits(facts, pair.function, &body, &mut reads) {
        let why = "it would be held around a loop that only reads the variable, or only retries an atomic update, and may wait for it";
        return Some(why.to_owned());
    }
    let tail = facts.program.function(pair.function).node(pair.tail).site?;
    let ran = facts.evidence.sites.get(&tail)?.seen;
    let entered = ran.saturating_sub(pair.seen).max(1);
    (ran > entered.saturating_mul(LONGEST)).then(|| format!("it would be held around a loop of {} iterations on average", ran / entered))
}

fn is_atomic(facts: &Facts<'_>, pair: &AdmittedPair, node: NodeId) -> bool {
    facts.accesses.of_node(pair.function, node).iter().any(|access| access.atomic && access.variable == pair.variable)
}

/// Whether control may stay among some nodes for ever, by way of loops that `matter`, unless other threads help.
pub(crate) fn waits(facts: &Facts<'_>, function: FunctionId, nodes: &Set<NodeId>, matters: &mut impl FnMut(&Set<NodeId>) -> bool) -> bool {
    if !matters(nodes) {
        return false;
    }
    let flow = &facts.flows[function.index()];
    let counted = facts.program.function(function).counted.iter().find(|counted| ends(flow, counted, nodes));
    counted.is_none_or(|counted| {
        let mut rest = nodes.clone();
        rest.remove(counted.test);
        flow.cycles(&rest, |_, _| true).iter().any(|inner| waits(facts, function, inner, matters))
    })
}

/// Whether control cannot pass a counter's test among some nodes for ever.
fn ends(flow: &Flow, counted: &Counted, nodes: &Set<NodeId>) -> bool {
    let is_inside = nodes.contains(counted.header) && nodes.contains(counted.test) && !nodes.contains(counted.out);
    let mut back = flow.predecessors(counted.header).iter().filter(|from| nodes.contains(**from));
    if !is_inside || !back.all(|from| counted.steps.contains(from)) {
        return false;
    }
    // Between two tests the counter must move.
    let mut rest = nodes.clone();
    rest.remove(counted.header);
    !flow.cycles(&rest, |_, _| true).iter().any(|cycle| cycle.contains(counted.test))
}
