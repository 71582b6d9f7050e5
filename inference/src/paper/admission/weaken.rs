//! Weakens EXCLUSIVE pairs to READ, which excludes only writers, if they write nothing before their second access.
//!
//! A remote read inside such a pair sees the same value as before the pair, so it is harmless; and readers that need not exclude each other
//! are much cheaper (`Config::reads`).
//!
//! Pairs chain. If a pair that writes ends at the head of another, the two form one region (`x = 1; if (x) x = 2;`), and a remote read in
//! the second half would see an intermediate value. So later pairs of the chain stay EXCLUSIVE if they end in a write. With correlated
//! variables the region may have begun at another variable, so their pairs are weakened only if they only read.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionId, NodeId, VariableId};
use model::pair::Atomicity;

use crate::base::sets::closure;
use crate::paper::calls::summary::Touching;
use crate::paper::evidence::observed::Observed;
use crate::paper::facts::{Facts, Place, other_accesses};

/// Which of these observed pairs become READ.
pub(crate) fn weakened(facts: &Facts<'_>, writing: &mut Touching<'_>, observed: &BTreeMap<Place, Atomicity>) -> BTreeSet<Place> {
    let exclusive = || observed.iter().filter(|(_, atomicity)| **atomicity == Atomicity::Exclusive).map(|(place, _)| *place);
    let mut found = BTreeSet::new();
    // Where something of the variable was written that nobody else has seen yet.
    let mut begun: BTreeSet<(VariableId, FunctionId, NodeId)> = BTreeSet::new();
    let mut next: BTreeMap<(VariableId, FunctionId, NodeId), Vec<NodeId>> = BTreeMap::new();
    for place in exclusive() {
        let (variable, function, head, tail) = place;
        next.entry((variable, function, head)).or_default().push(tail);
        let interior = facts.flows[function.index()].between(head, tail, &other_accesses(facts, place)).unwrap_or_default();
        if interior.iter().chain([head]).any(|node| facts.touches(writing, variable, function, node)) {
            begun.insert((variable, function, tail));
        } else if !is_correlated(facts, variable) || !facts.touches(writing, variable, function, tail) {
            found.insert(place);
        }
    }
    let begun = closure(begun, |at| next.get(&at).into_iter().flatten().map(move |&tail| (at.0, at.1, tail)));
    let goes_on = |&(variable, function, head, _): &Place| begun.contains(&(variable, function, head));
    found.retain(|place| !goes_on(place) || !facts.touches(writing, place.0, place.1, place.3));
    found
}

/// Whether a variable is a correlated set, or one of its members.
fn is_correlated(facts: &Facts<'_>, variable: VariableId) -> bool {
    let shares_a_place = |set: VariableId| facts.variables.united(variable).any(|place| facts.variables.get(set).places.contains(place));
    facts.joint.iter().any(|Observed { correlated, .. }| shares_a_place(correlated.variable))
}
