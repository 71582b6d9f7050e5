//! The call graph and its strongly connected components.

use std::collections::{BTreeMap, BTreeSet};

use model::external::{Blocking, SyncOp};
use model::ids::{FunctionId, NodeId};
use model::program::{Call, Callee, NodeKind, Program};
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};
use predictor::ordered::Gather;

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
    component_of: Vec<ComponentId>,
    /// The other components that each component calls, sorted, one component's after the other's.
    component_callees: Vec<ComponentId>,
    /// By `ComponentId`: where its part of `component_callees` ends.
    callees_end: Vec<usize>,
}

/// Functions that call each other, by their place in `Calls::components`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ComponentId(u32);

impl ComponentId {
    fn new(index: usize) -> Self {
        Self(u32::try_from(index).expect("fewer than 2^32 functions"))
    }

    /// The index into `Calls::components`.
    #[must_use]
    pub(crate) fn index(self) -> usize {
        self.0 as usize
    }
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
        let mut component_of = vec![ComponentId(0); callees.len()];
        for (c, component) in components.iter().enumerate() {
            for function in component {
                component_of[function.index()] = ComponentId::new(c);
            }
        }
        let outside = |(c, component): (usize, &Vec<FunctionId>)| {
            let called = component.iter().flat_map(|&function| callees.items_of(function));
            let mut outside: Vec<ComponentId> = called.map(|callee| component_of[callee.index()]).collect();
            outside.sort_unstable();
            outside.dedup();
            outside.retain(|callee| callee.index() != c);
            outside
        };
        // One row for all, since passes over the call graph are many.
        let (mut component_callees, mut callees_end) = (Vec::new(), Vec::new());
        for called in components.iter().enumerate().map(outside) {
            component_callees.extend(called);
            callees_end.push(component_callees.len());
        }
        Self { defined, callees, components, component_of, component_callees, callees_end }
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

    /// The ids of the components, callees before callers.
    pub(crate) fn component_ids(&self) -> impl Iterator<Item = ComponentId> + use<> {
        (0..self.components.len()).map(ComponentId::new)
    }

    /// The component of a function.
    #[must_use]
    pub(crate) fn component_of(&self, function: FunctionId) -> ComponentId {
        self.component_of[function.index()]
    }

    /// The other components that a component calls, sorted.
    #[must_use]
    pub(crate) fn component_callees(&self, component: ComponentId) -> &[ComponentId] {
        let start = component.index().checked_sub(1).map_or(0, |before| self.callees_end[before]);
        &self.component_callees[start..self.callees_end[component.index()]]
    }

    /// The functions of which something holds, and those that may call one of them, directly or not.
    #[must_use]
    pub(crate) fn reaching(&self, own: impl Fn(FunctionId) -> bool) -> Set<FunctionId> {
        let mut found = Set::default();
        // Callees come before callers.
        for component in self.component_ids() {
            let members = &self.components[component.index()];
            let mut called = self.component_callees(component).iter().map(|callee| self.components[callee.index()][0]);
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
        let mut reached = callees.items_of(FunctionId::new(caller)).to_vec();
        reached.sort_unstable();
        reached.dedup();
        for callee in reached {
            graph.add_edge(indices[caller], indices[callee.index()], ());
        }
    }
    // Kosaraju's algorithm, since it does not recurse; it lists callees before callers.
    kosaraju_scc(&graph)
        .into_iter()
        .map(|component| {
            let mut functions: Vec<FunctionId> = component.into_iter().map(|index| FunctionId::new(index.index())).collect();
            functions.sort_unstable();
            functions
        })
        .collect()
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
