//! Which nodes access which variables, and how surely.
//!
//! Only an instruction that certainly touches the one instance of its variable is a *must* access; calls of library
//! functions, heap classes, array elements and merged variables are *may* accesses. Lemma 1 of Weeratunge et al. needs the
//! difference: a may access never ends a pair. Not here: what calls into the program access (`summary`).

use std::collections::BTreeSet;

use model::external::Blocking;
use model::ids::{FunctionId, NodeId, VariableId};
use model::pair::Rw;
use model::program::{NodeKind, Program};

use crate::base::sets::Set;
use crate::variables::variable::Variables;

/// One node's access to one variable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct NodeAccess {
    /// What is accessed.
    pub variable: VariableId,
    /// How.
    pub rw: Rw,
    /// Whether it is a must access: whenever the node runs, it accesses the variable's one instance.
    pub is_certain: bool,
    /// Whether by an atomic instruction.
    pub atomic: bool,
    /// Whether it is a system call's that moves data between a descriptor and some instance of many. Alone it gets no lock: that
    /// would let all input of a program take turns, whatever memory it goes to.
    pub transfer: bool,
    /// Whether it gives back the block that some instance lies in: nobody waits for that, and nothing is published by it.
    pub ends: bool,
}

/// All accesses of a program.
#[derive(Clone, Debug)]
pub(crate) struct Accesses {
    /// By function and node.
    of: Vec<Vec<Vec<NodeAccess>>>,
}

impl Accesses {
    /// Collects them.
    pub(crate) fn of(program: &Program, variables: &Variables) -> Self {
        let of_node = |node: &model::program::Node| -> Vec<NodeAccess> {
            let direct = matches!(node.kind, NodeKind::Access(_));
            let moves = matches!(&node.kind, NodeKind::Call(call) if call.blocking == Some(Blocking::Descriptor));
            let ends = matches!(&node.kind, NodeKind::Call(call) if call.gives_back());
            let mut found = Vec::new();
            for access in node.accesses() {
                // The variables of its own place, and then each other that it covers.
                let (own, mut seen) = (variables.of_place(&access.place).map(|variable| (variable, direct)), BTreeSet::new());
                let covered = access.covers.iter().flat_map(|place| variables.of_place(place)).map(|variable| (variable, false));
                for (variable, is_exact) in own.chain(covered).filter(|&(variable, _)| seen.insert(variable)) {
                    let (one, rw, atomic) = (variables.get(variable).is_single_instance(), access.rw, access.atomic);
                    found.push(NodeAccess { variable, rw, is_certain: is_exact && one, atomic, transfer: moves && !one, ends });
                }
            }
            found
        };
        Self { of: program.functions.iter().map(|function| function.nodes.iter().map(of_node).collect()).collect() }
    }

    /// What one node accesses itself.
    pub(crate) fn of_node(&self, function: FunctionId, node: NodeId) -> &[NodeAccess] {
        &self.of[function.index()][node.index()]
    }

    /// Every access of a function, by node.
    pub(crate) fn of_function(&self, function: FunctionId) -> impl Iterator<Item = (NodeId, &NodeAccess)> {
        (0..).map(NodeId).zip(&self.of[function.index()]).flat_map(|(node, found)| found.iter().map(move |access| (node, access)))
    }

    /// The nodes of a function that must access `variable`.
    pub(crate) fn must(&self, function: FunctionId, variable: VariableId) -> Set<NodeId> {
        self.of_function(function).filter(|(_, access)| access.variable == variable && access.is_certain).map(|(node, _)| node).collect()
    }
}
