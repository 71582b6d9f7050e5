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
use crate::calls::{Above, Calls};
use crate::config::Optimizations;
use crate::paper::admission::pair::AdmittedPair;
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
    let own = spots.extract_if((variable, FunctionId(0))..=(variable, FunctionId(u32::MAX)), |_, _| true);
    own.map(|((_, function), _)| function).collect()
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
    for own in Vec::from_iter(changed.iter().copied()).chunk_by(|a, b| a.0 == b.0) {
        let (variable, mut again) = (own[0].0, own.to_vec());
        let mut strong = strong_calls(calls, placements, variable);
        while !again.is_empty() {
            for &spot in &again {
                let placement = placed(flows, calls, placements, demands, &strong, spot);
                placements.spots.insert(spot, placement);
            }
            strong = strong_calls(calls, placements, variable);
            let is_upgraded = |&(function, placement): &(FunctionId, &Placement)| {
                let mut weak = placement.running.iter().filter(|(_, holds)| holds.labels.values().any(|s| s.least == Mode::R));
                weak.any(|(&node, _)| strong.any(calls.callees_at(function, node)))
            };
            again = placements.of_variable(variable).filter(is_upgraded).map(|(function, _)| (variable, function)).collect();
        }
    }
}

fn placed(
    flows: &[Flow],
    calls: &Calls,
    placements: &Placements,
    demands: &BTreeMap<Spot, BTreeMap<NodeId, Mode>>,
    strong: &Above<'_>,
    spot: Spot,
) -> Placement {
    let (variable, function) = spot;
    let (none, empty) = (BTreeMap::new(), Constraints::default());
    let constraints = placements.constraints.get(&spot).unwrap_or(&empty);
    let covers_calls = !constraints.list.is_empty();
    let modes = calls.of_function(function).filter(|(_, callees)| covers_calls && strong.any(callees));
    let modes = modes.map(|(node, _)| (node, Mode::X)).gather();
    let accesses = demands.get(&spot).unwrap_or(&none);
    let between_writes = if placements.sets.contains(&variable) { BetweenWrites::Nobody } else { BetweenWrites::Readers };
    let (flow, optimizations) = (&flows[function.index()], placements.optimizations);
    let demand = Demand { flow, constraints, accesses, calls: &modes, between_writes, optimizations };
    let known = placements.spots.get(&spot).map(|placement| placement.updates.clone()).unwrap_or_default();
    place(&demand, &known)
}

/// The functions that may, calls included, acquire the lock of a variable more strongly than R.
fn strong_calls<'a>(calls: &'a Calls, placements: &Placements, variable: VariableId) -> Above<'a> {
    let own = placements.of_variable(variable).filter(|(_, placement)| placement.acquires.values().any(|&mode| mode > Mode::R));
    calls.may_reach(own.map(|(function, _)| function))
}
