//! The call graph and its strongly connected components.

use std::collections::{BTreeMap, BTreeSet};

use model::external::{Blocking, SyncOp};
use model::ids::{FunctionId, NodeId};
use model::program::{Call, Callee, NodeKind, Program};
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};
use predictor::ordered::{Gather, set_of};

use crate::base::by_node::ByNode;
use crate::base::sets::Set;

/// Who calls whom.
#[derive(Clone, Debug)]
pub(crate) struct Calls {
    /// The functions of the program, as calls name them.
    defined: BTreeSet<String>,
    callees: ByNode<FunctionId>,
    /// Components of functions that call each other, callees before callers.
    components: Vec<Vec<FunctionId>>,
    /// By `FunctionId`.
    component_of: Vec<usize>,
    /// By component: the others that it calls, sorted.
    component_callees: Vec<Vec<usize>>,
}

impl Calls {
    /// The call graph of `program`.
    #[must_use]
    pub(crate) fn of(program: &Program) -> Self {
        let mut by_name: BTreeMap<String, Vec<FunctionId>> = BTreeMap::new();
        let mut by_signature: BTreeMap<&str, Vec<FunctionId>> = BTreeMap::new();
        for (f, function) in program.functions.iter().enumerate() {
            by_name.entry(function.call_name()).or_default().push(FunctionId::new(f));
            if program.taken.contains(&function.call_name()) {
                by_signature.entry(&function.signature).or_default().push(FunctionId::new(f));
            }
        }
        let named =
            |names: &[String]| -> Vec<FunctionId> { names.iter().filter_map(|name| by_name.get(name)).flatten().copied().collect() };
        let reached = |call: &Call| match &call.callee {
            _ if !call.calls_back.is_empty() => named(&call.calls_back),
            Callee::Direct(name) => by_name.get(name.as_str()).cloned().unwrap_or_default(),
            Callee::Indirect(signature) => by_signature.get(signature.as_str()).cloned().unwrap_or_default(),
            Callee::OneOf(names) => named(names),
            Callee::Assembly => Vec::new(),
        };
        let mut callees = ByNode::default();
        for function in &program.functions {
            let calls = function.nodes.iter().enumerate().filter_map(|(n, node)| match &node.kind {
                NodeKind::Call(call) => Some((NodeId::new(n), reached(call))),
                _ => None,
            });
            callees.push(calls);
        }
        Self::between(by_name.into_keys().gather(), callees)
    }

    /// The same without some of the calls.
    #[must_use]
    pub(crate) fn without(&self, is_left_out: impl Fn(FunctionId, NodeId) -> bool) -> Self {
        let mut kept = ByNode::default();
        for function in (0..self.callees.len()).map(FunctionId::new) {
            let calls = self.callees.of_function(function).filter(|(node, _)| !is_left_out(function, *node));
            kept.push(calls.map(|(node, callees)| (node, callees.iter().copied())));
        }
        Self::between(self.defined.clone(), kept)
    }

    fn between(defined: BTreeSet<String>, callees: ByNode<FunctionId>) -> Self {
        let components = components(&callees);
        let mut component_of = vec![0; callees.len()];
        for (c, component) in components.iter().enumerate() {
            component.iter().for_each(|function| component_of[function.index()] = c);
        }
        let outside = |(c, component): (usize, &Vec<FunctionId>)| {
            let called = component.iter().flat_map(|&function| callees.items_of(function));
            Vec::from_iter(set_of(called.map(|callee| component_of[callee.index()]).filter(|&callee| callee != c)))
        };
        let component_callees = components.iter().enumerate().map(outside).collect();
        Self { defined, callees, components, component_of, component_callees }
    }

    /// Whether a direct call of this name calls a function of the program.
    #[must_use]
    pub(crate) fn is_defined(&self, name: &str) -> bool {
        self.defined.contains(name)
    }

    /// The functions of the program that a node may call.
    #[must_use]
    pub(crate) fn callees_at(&self, function: FunctionId, node: NodeId) -> &[FunctionId] {
        self.callees.of_node(function, node)
    }

    /// The calls of a function into the program.
    pub(crate) fn of_function(&self, function: FunctionId) -> impl Iterator<Item = (NodeId, &[FunctionId])> {
        self.callees.of_function(function)
    }

    /// The ids of all functions.
    pub(crate) fn functions(&self) -> impl Iterator<Item = FunctionId> + use<> {
        (0..self.callees.len()).map(FunctionId::new)
    }

    /// Functions that call each other, callees before callers.
    #[must_use]
    pub(crate) fn components(&self) -> &[Vec<FunctionId>] {
        &self.components
    }

    /// The index of a function's component.
    #[must_use]
    pub(crate) fn component_of(&self, function: FunctionId) -> usize {
        self.component_of[function.index()]
    }

    /// Each component's index with those of the others that it calls, callees before callers.
    pub(crate) fn component_callees(&self) -> impl Iterator<Item = (usize, &[usize])> {
        self.component_callees.iter().map(Vec::as_slice).enumerate()
    }

    /// The functions of which something holds, and those that may call one of them, directly or not.
    #[must_use]
    pub(crate) fn reaching(&self, own: impl Fn(FunctionId) -> bool) -> Set<FunctionId> {
        let mut found = Set::default();
        // Callees come before callers.
        for (members, callees) in self.components.iter().zip(&self.component_callees) {
            let mut called = callees.iter().map(|&callee| self.components[callee][0]);
            if members.iter().any(|&member| own(member)) || called.any(|callee| found.contains(callee)) {
                found.extend(members.iter().copied());
            }
        }
        found
    }

    /// Whether a function may call itself directly.
    #[must_use]
    pub(crate) fn calls_itself(&self, function: FunctionId) -> bool {
        self.callees.items_of(function).contains(&function)
    }
}

fn components(callees: &ByNode<FunctionId>) -> Vec<Vec<FunctionId>> {
    let mut graph: DiGraph<(), ()> = DiGraph::with_capacity(callees.len(), 0);
    let indices: Vec<NodeIndex> = (0..callees.len()).map(|_| graph.add_node(())).collect();
    for caller in 0..callees.len() {
        for callee in set_of(callees.items_of(FunctionId::new(caller))) {
            graph.add_edge(indices[caller], indices[callee.index()], ());
        }
    }
    let members = |component: Vec<NodeIndex>| Vec::from_iter(set_of(component.into_iter().map(|index| FunctionId::new(index.index()))));
    // Kosaraju's algorithm, since it does not recurse; it lists callees before callers.
    kosaraju_scc(&graph).into_iter().map(members).collect()
}

/// What a call itself waits for, if it waits for another thread or a peer.
#[must_use]
pub(crate) fn waits(call: &Call) -> Option<&str> {
    let waiting = matches!(call.sync, Some((SyncOp::Wait | SyncOp::Join | SyncOp::Meet, _)));
    (waiting || call.blocking == Some(Blocking::Peer)).then_some(match &call.callee {
        Callee::Direct(name) => name.as_str(),
        Callee::Indirect(_) | Callee::OneOf(_) => "an indirect call",
        Callee::Assembly => "inline assembly",
    })
}
