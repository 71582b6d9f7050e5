//! Converts placed lock operations into those of a plan. Labels, which identify acquisitions, are numbered consecutively across the plan.

use std::collections::BTreeMap;

use model::ids::{Label, NodeId};
use model::plan::{Action, At, Operation};
use model::program::Function;
use predictor::ordered::Gather;

use super::operation::{EdgeAction, Placement};

/// Dense labels, in the order in which they are asked for.
#[derive(Default)]
pub(crate) struct Labels {
    next: usize,
}

impl Labels {
    /// Those that none of these operations has.
    pub(crate) fn after<'o>(operations: impl Iterator<Item = &'o Operation>) -> Self {
        let next = |operation: &Operation| if let Action::Acquire(_, label) = operation.action { label.index() + 1 } else { 0 };
        Self { next: operations.map(next).max().unwrap_or(0) }
    }

    fn fresh(&mut self) -> Label {
        self.next += 1;
        Label::new(self.next - 1)
    }
}

pub(crate) fn operations_of(function: &Function, placement: &Placement, labels: &mut Labels) -> Vec<Operation> {
    let key = function.key;
    let of_node: BTreeMap<NodeId, Label> = placement.acquires.keys().map(|&node| (node, labels.fresh())).gather();
    let operation = |at: At, action: Action, node: NodeId| Operation { function: key, at, action, source: function.place_of(node) };
    let acquires = placement.acquires.iter().map(|(&node, &mode)| operation(At::Before(node), Action::Acquire(mode, of_node[&node]), node));
    let edges =
        placement.edges.iter().flat_map(|(&(from, to), actions)| actions.iter().map(move |(label, action)| ((from, to), label, action)));
    let edges = edges.map(|((from, to), label, action)| {
        let action = match action {
            EdgeAction::Release => Action::Release(of_node[label]),
            EdgeAction::Degrade => Action::Degrade(of_node[label]),
            EdgeAction::DegradeToUpdate => Action::DegradeToUpdate(of_node[label]),
        };
        operation(At::Edge(from, to), action, from)
    });
    acquires.chain(edges).collect()
}
