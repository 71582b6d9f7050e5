//! Finds placed locks that stay held around a loop that may wait for their variable (see `admission::spin`).

use std::collections::BTreeMap;

use model::ids::{FunctionId, NodeId, VariableId};

use crate::base::sets::Set;
use crate::paper::admission::spin::waits;
use crate::paper::calls::summary::{Touch, Touching};
use crate::paper::facts::Facts;
use crate::paper::placement::Placements;
use crate::place::operation::{EdgeAction, Placement};

/// For each lock and function, the nodes of loops that may wait for the variable and around which the lock may be held all the time.
pub(crate) fn held_around(facts: &Facts<'_>, placements: &Placements) -> BTreeMap<(VariableId, FunctionId), Set<NodeId>> {
    let touching = |how: Touch| Touching::of(facts.calls, facts.accesses, how);
    let (mut writing, mut reading) = (touching(Touch::Writes), touching(Touch::Reads));
    let mut found = BTreeMap::new();
    for (&(variable, function), placement) in &placements.spots {
        let held: Set<NodeId> = placement.running.keys().copied().collect();
        let flow = &facts.flows[function.index()];
        for cycle in flow.cycles(&held, |from, to| stays_held(placement, from, to)) {
            // What is seen at once comes first: calls take a pass over the call graph.
            let any = |inner: &Set<NodeId>, touching: &mut Touching<'_>| {
                let itself = inner.iter().any(|node| facts.touches_itself(touching.how, variable, function, node));
                itself || inner.iter().any(|node| touching.any_may(facts.calls.callees_at(function, node), variable))
            };
            let mut only_reads = |inner: &Set<NodeId>| !any(inner, &mut writing) && any(inner, &mut reading);
            if waits(facts, function, &cycle, &mut only_reads) {
                found.entry((variable, function)).or_insert_with(Set::default).unite(&cycle);
            }
        }
    }
    found
}

/// Whether some hold of a node is left over an edge.
fn stays_held(placement: &Placement, from: NodeId, to: NodeId) -> bool {
    let actions = placement.edges.get(&(from, to));
    let released = |label: &NodeId| actions.and_then(|actions| actions.get(label)) == Some(&EdgeAction::Release);
    placement.running.get(&from).is_some_and(|holds| holds.labels.keys().any(|label| !released(label)))
}
