//! Simulates the plan's acquire, downgrade and release operations on one lock within one call of a function.
//!
//! The state (*hold*) is either "not held", or a mode and the label that a release must match. An operation's result depends only on that
//! state, so propagating each state over every control-flow edge gives exactly the states possible at each node.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionKey, Label, LockId, NodeId};
use model::pair::Mode;
use model::plan::{Action, At, Plan};
use model::program::Function;
use predictor::ordered::Arrange;

/// One frame's hold of one lock.
pub(crate) type Hold = Option<(Label, Mode)>;

/// The operations of one lock in one function, in the order in which they run at each place.
#[derive(Clone, Debug, Default)]
pub(crate) struct Operations {
    places: BTreeMap<At, Vec<Action>>,
}

/// The operations of an enabled plan, by lock and function.
pub(crate) type AllOperations = BTreeMap<(LockId, FunctionKey), Operations>;

/// The same by function.
pub(crate) type ByFunction<'a> = BTreeMap<FunctionKey, Vec<(LockId, &'a Operations)>>;

/// Sorts a plan's operations by function.
pub(crate) fn by_function(all: &AllOperations) -> ByFunction<'_> {
    let mut found = ByFunction::new();
    for ((lock, function), operations) in all {
        found.entry(*function).or_default().push((*lock, operations));
    }
    found
}

/// Sorts a plan's operations by lock and function; switched-off locks have none.
pub(crate) fn operations(plan: &Plan) -> AllOperations {
    let mut all = AllOperations::new();
    for lock in plan.locks.iter().filter(|lock| lock.enabled) {
        for operation in &lock.operations {
            let of_function = all.entry((lock.id, operation.function)).or_default();
            of_function.places.entry(operation.at).or_default().push(operation.action);
        }
    }
    for actions in all.values_mut().flat_map(|operations| operations.places.values_mut()) {
        // Releases, then degrades, then acquires: the order of the variants.
        actions.arrange_by(Ord::cmp);
    }
    all
}

impl Operations {
    /// What runs at a place, in order.
    pub(crate) fn at(&self, place: At) -> &[Action] {
        self.places.get(&place).map_or(&[], Vec::as_slice)
    }

    /// Every place with operations.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (At, &[Action])> {
        self.places.iter().map(|(&at, actions)| (at, actions.as_slice()))
    }

    /// The holds before and after each operation at a place, in order, beginning with `hold`: at least one element.
    pub(crate) fn trail(&self, place: At, hold: Hold) -> Vec<Hold> {
        let mut trail = vec![hold];
        trail.extend(self.at(place).iter().scan(hold, |hold, &action| {
            *hold = apply(*hold, action);
            Some(*hold)
        }));
        trail
    }

    /// The hold after all operations at a place.
    pub(crate) fn after(&self, place: At, hold: Hold) -> Hold {
        self.at(place).iter().fold(hold, |hold, &action| apply(hold, action))
    }

    /// Whether the lock may be held while a node runs, given the holds that arrive there.
    pub(crate) fn may_hold(&self, at: NodeId, arriving: &BTreeSet<Hold>) -> bool {
        arriving.iter().any(|&hold| self.after(At::Before(at), hold).is_some())
    }
}

/// What one operation does.
pub(crate) fn apply(hold: Hold, action: Action) -> Hold {
    match (action, hold) {
        (Action::Acquire(mode, label), None) => Some((label, mode)),
        (Action::Acquire(mode, label), Some((_, held))) => Some((label, held.max(mode))),
        (Action::Release(label), Some((held, _))) if held == label => None,
        (Action::Degrade(label), Some((held, _))) if held == label => Some((held, Mode::R)),
        (Action::DegradeToUpdate(label), Some((held, mode))) if held == label => Some((held, mode.min(Mode::U))),
        (Action::Release(_) | Action::Degrade(_) | Action::DegradeToUpdate(_), unchanged) => unchanged,
    }
}

/// The holds that can exist on arrival at each node that control can reach, before the operations there.
pub(crate) fn arriving(function: &Function, operations: &Operations) -> BTreeMap<NodeId, BTreeSet<Hold>> {
    let mut found: BTreeMap<NodeId, BTreeSet<Hold>> = BTreeMap::new();
    if function.nodes.is_empty() {
        return found;
    }
    let mut work = vec![(NodeId(0), None)];
    while let Some((node, hold)) = work.pop() {
        if !found.entry(node).or_default().insert(hold) {
            continue;
        }
        let running = operations.after(At::Before(node), hold);
        for &to in &function.node(node).successors {
            work.push((to, operations.after(At::Edge(node, to), running)));
        }
    }
    found
}
