//! Phase 5: places lock operations for all functions and variables, allowing for the locks that callees acquire.
//!
//! If a function holds a lock in read mode (R) and a callee acquires it in a stronger mode, that is an upgrade, so the function must use
//! update mode (U). That can affect its own callers, so placement repeats until it finds no new upgrade. It terminates because acquisitions
//! only change from R to U.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionId, NodeId, VariableId};
use model::pair::Mode;
use predictor::ordered::Gather;

use crate::base::flow::Flow;
use crate::calls::Calls;
use crate::config::Optimizations;
use crate::paper::admission::pair::AdmittedPair;
use crate::paper::calls::reach::{Reach, SLOTS};
use crate::place::constraint::{Constraint, Constraints, Origin};
use crate::place::operation::{BetweenWrites, Demand, Placement, place};

/// One variable in one function.
pub(crate) type Spot = (VariableId, FunctionId);

/// The lock placement of a whole program.
#[derive(Clone, Debug, Default)]
pub struct Placements {
    /// Constraints where there are any.
    pub constraints: BTreeMap<Spot, Constraints>,
    /// Operations where there are any.
    pub spots: BTreeMap<Spot, Placement>,
    /// What they may leave out.
    pub optimizations: Optimizations,
    /// The variables that stand for correlated sets.
    pub sets: BTreeSet<VariableId>,
}

impl Placements {
    /// All operations of one variable's lock.
    pub fn of_variable(&self, variable: VariableId) -> impl Iterator<Item = (FunctionId, &Placement)> {
        let functions = (variable, FunctionId(0))..=(variable, FunctionId(u32::MAX));
        self.spots.range(functions).map(|(&(_, function), placement)| (function, placement))
    }

    /// By function: the placements of all its variables. Indexed by `FunctionId`.
    #[must_use]
    pub fn by_function(&self, functions: usize) -> Vec<BTreeMap<VariableId, &Placement>> {
        let mut found = vec![BTreeMap::new(); functions];
        for (&(variable, function), placement) in &self.spots {
            found[function.index()].insert(variable, placement);
        }
        found
    }
}

/// The constraints of the admitted pairs.
#[must_use]
pub(crate) fn constraints(pairs: &[AdmittedPair]) -> BTreeMap<Spot, Constraints> {
    let mut all: BTreeMap<Spot, Constraints> = BTreeMap::new();
    for pair in pairs {
        let constraint =
            |mode| Constraint { head: pair.head, tail: pair.tail, mode, origin: Origin::Pair, interior: pair.interior.clone() };
        all.entry((pair.variable, pair.function)).or_default().list.extend(Mode::demanded_by(pair.atomicity).map(constraint));
    }
    all
}

/// Removes everything about one variable; returns in which functions there was something.
pub(crate) fn remove<T>(spots: &mut BTreeMap<Spot, T>, variable: VariableId) -> Vec<FunctionId> {
    let keys: Vec<Spot> = spots.range((variable, FunctionId(0))..=(variable, FunctionId(u32::MAX))).map(|(&spot, _)| spot).collect();
    keys.iter().for_each(|spot| drop(spots.remove(spot)));
    keys.into_iter().map(|(_, function)| function).collect()
}

/// Places all operations of `changed` spots anew, and of those that this makes upgraded; the others stay as they are.
pub(crate) fn place_all(
    flows: &[Flow],
    calls: &Calls,
    placements: &mut Placements,
    demands: &BTreeMap<Spot, BTreeMap<NodeId, Mode>>,
    changed: &BTreeSet<Spot>,
) {
    // Variables have nothing to do with each other here.
    let mut all: Vec<VariableId> = changed.iter().map(|spot| spot.0).collect();
    all.dedup();
    for variables in all.chunks(SLOTS) {
        let (first, last) = (variables[0], variables[variables.len() - 1]);
        let mut again: Vec<Spot> = changed.range((first, FunctionId(0))..=(last, FunctionId(u32::MAX))).copied().collect();
        let mut strong = Strong::of(calls, placements, variables);
        loop {
            for &spot in &again {
                let placement = placed(flows, calls, placements, demands, &strong, spot);
                placements.spots.insert(spot, placement);
            }
            strong = Strong::of(calls, placements, variables);
            let spots = variables.iter().flat_map(|&variable| placements.of_variable(variable).map(move |(f, p)| ((variable, f), p)));
            let upgraded = spots.filter(|&(spot, placement)| holds_weakly_around(placement, &strong.calls(calls, spot, placement)));
            again = upgraded.map(|(spot, _)| spot).collect();
            if again.is_empty() {
                break;
            }
        }
    }
}

fn placed(
    flows: &[Flow],
    calls: &Calls,
    placements: &Placements,
    demands: &BTreeMap<Spot, BTreeMap<NodeId, Mode>>,
    strong: &Strong<'_>,
    spot: Spot,
) -> Placement {
    let (variable, function) = spot;
    let (none, empty) = (BTreeMap::new(), Constraints::default());
    let constraints = placements.constraints.get(&spot).unwrap_or(&empty);
    let covers_calls = !constraints.list.is_empty();
    let modes = calls.of_function(function).filter(|(_, callees)| covers_calls && strong.any(callees, variable));
    let modes = modes.map(|(node, _)| (node, Mode::X)).gather();
    let accesses = demands.get(&spot).unwrap_or(&none);
    let between_writes = if placements.sets.contains(&variable) { BetweenWrites::Nobody } else { BetweenWrites::Readers };
    let (flow, optimizations) = (&flows[function.index()], placements.optimizations);
    let demand = Demand { flow, constraints, accesses, calls: &modes, between_writes, optimizations };
    let known = placements.spots.get(&spot).map(|placement| placement.updates.clone()).unwrap_or_default();
    place(&demand, &known)
}

/// Whether a placement holds R around any of these calls.
fn holds_weakly_around(placement: &Placement, calls: &[NodeId]) -> bool {
    let weak = |node: &NodeId| placement.running.get(node).is_some_and(|holds| holds.labels.values().any(|s| s.least == Mode::R));
    calls.iter().any(weak)
}

/// Which functions may, calls included, acquire the locks of some variables more strongly than R.
struct Strong<'a> {
    /// Sorted, as many as a `Reach` is about.
    variables: &'a [VariableId],
    reach: Reach<'a>,
}

impl<'a> Strong<'a> {
    fn of(calls: &'a Calls, placements: &Placements, variables: &'a [VariableId]) -> Self {
        let mut reach = Reach::new(calls);
        for (index, &variable) in variables.iter().enumerate() {
            for (function, placement) in placements.of_variable(variable) {
                if placement.acquires.values().any(|&mode| mode > Mode::R) {
                    reach.add(function, index);
                }
            }
        }
        reach.close();
        Self { variables, reach }
    }

    fn any(&self, callees: &[FunctionId], variable: VariableId) -> bool {
        self.variables.binary_search(&variable).is_ok_and(|slot| callees.iter().any(|&callee| self.reach.has(callee, slot)))
    }

    /// The calls during which a lock is held and may be acquired more strongly than R.
    fn calls(&self, calls: &Calls, (variable, function): Spot, placement: &Placement) -> Vec<NodeId> {
        let held = placement.running.keys().copied();
        held.filter(|&node| self.any(calls.callees_at(function, node), variable)).collect()
    }
}
