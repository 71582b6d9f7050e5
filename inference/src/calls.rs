//! The call graph and its strongly connected components.

use std::collections::{BTreeMap, HashSet};

use model::external::{Blocking, SyncOp};
use model::ids::{FunctionId, NodeId};
use model::program::{Call, Callee, Function, Program};
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};
use predictor::ordered::set_of;

use crate::base::sets::Set;

/// What the calls of one function may enter.
type Callees = BTreeMap<NodeId, Vec<FunctionId>>;

/// Who calls whom.
#[derive(Clone, Debug)]
pub(crate) struct Calls {
    /// The functions of the program, as calls name them.
    defined: HashSet<String>,
    /// By `FunctionId`.
    callees: Vec<Callees>,
    /// Components of functions that call each other, callees before callers.
    components: Vec<Vec<FunctionId>>,
    /// By `FunctionId`.
    component_of: Vec<usize>,
    /// By component: the others that it calls, sorted.
    component_callees: Vec<Vec<usize>>,
    /// By component: the leader of each other one that calls it.
    component_callers: Vec<Vec<FunctionId>>,
}

/// Some functions and their callers.
pub(crate) struct Above<'a> {
    calls: &'a Calls,
    leaders: Set<FunctionId>,
}

impl Above<'_> {
    pub(crate) fn any(&self, functions: &[FunctionId]) -> bool {
        functions.iter().any(|&function| self.leaders.contains(self.calls.leader(function)))
    }
}

impl Calls {
    /// The call graph of `program`.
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
        let calls = |function: &Function| function.calls().map(|(id, call)| (id, reached(call))).collect();
        Self::between(by_name.keys().cloned().collect(), program.functions.iter().map(calls).collect())
    }

    /// The same without some of the calls.
    pub(crate) fn without(&self, is_left_out: impl Fn(FunctionId, NodeId) -> bool) -> Self {
        self.with(|function| self.callees[function.index()].clone().into_iter().filter(|own| !is_left_out(function, own.0)).collect())
    }

    /// The same functions with other calls.
    pub(crate) fn with(&self, calls: impl Fn(FunctionId) -> Callees) -> Self {
        Self::between(self.defined.clone(), self.functions().map(calls).collect())
    }

    fn between(defined: HashSet<String>, mut callees: Vec<Callees>) -> Self {
        callees.iter_mut().for_each(|own| own.retain(|_, callees| !callees.is_empty()));
        let components = components(&callees);
        let mut component_of = vec![0; callees.len()];
        for (c, component) in components.iter().enumerate() {
            component.iter().for_each(|function| component_of[function.index()] = c);
        }
        let outside = |(c, component): (usize, &Vec<FunctionId>)| {
            let called = component.iter().flat_map(|&function| callees[function.index()].values().flatten());
            Vec::from_iter(set_of(called.map(|callee| component_of[callee.index()]).filter(|&callee| callee != c)))
        };
        let component_callees = Vec::from_iter(components.iter().enumerate().map(outside));
        let mut component_callers = vec![Vec::new(); components.len()];
        for (members, called) in components.iter().zip(&component_callees) {
            called.iter().for_each(|&callee| component_callers[callee].push(members[0]));
        }
        Self { defined, callees, components, component_of, component_callees, component_callers }
    }

    /// Whether a direct call of this name calls a function of the program.
    pub(crate) fn is_defined(&self, name: &str) -> bool {
        self.defined.contains(name)
    }

    /// The functions of the program that a node may call.
    pub(crate) fn callees_at(&self, function: FunctionId, node: NodeId) -> &[FunctionId] {
        self.callees[function.index()].get(&node).map_or(&[], Vec::as_slice)
    }

    /// The calls of a function into the program.
    pub(crate) fn of_function(&self, function: FunctionId) -> impl Iterator<Item = (NodeId, &[FunctionId])> {
        self.callees[function.index()].iter().map(|(&node, callees)| (node, &callees[..]))
    }

    /// The ids of all functions.
    pub(crate) fn functions(&self) -> impl Iterator<Item = FunctionId> + use<> {
        (0..self.callees.len()).map(FunctionId::new)
    }

    /// Functions that call each other, callees before callers.
    pub(crate) fn components(&self) -> &[Vec<FunctionId>] {
        &self.components
    }

    /// The index of a function's component.
    pub(crate) fn component_of(&self, function: FunctionId) -> usize {
        self.component_of[function.index()]
    }

    /// Each component's index with those of the others that it calls, callees before callers.
    pub(crate) fn component_callees(&self) -> impl Iterator<Item = (usize, &[usize])> {
        self.component_callees.iter().map(Vec::as_slice).enumerate()
    }

    /// The functions of which something holds, and those that may call one of them, directly or not.
    pub(crate) fn reaching(&self, own: impl Fn(FunctionId) -> bool) -> Set<FunctionId> {
        let reaches = self.may_reach(self.functions().filter(|&function| own(function)));
        self.functions().filter(|&function| reaches.any(&[function])).collect()
    }

    /// These functions, and those that may call one. Only the components above them are visited.
    pub(crate) fn may_reach(&self, functions: impl Iterator<Item = FunctionId>) -> Above<'_> {
        let callers = |function| self.component_callers[self.component_of(function)].iter().copied();
        Above { calls: self, leaders: Set::closure(functions.map(|function| self.leader(function)), callers) }
    }

    /// The member that stands for a function's component.
    fn leader(&self, function: FunctionId) -> FunctionId {
        self.components[self.component_of(function)][0]
    }

    /// Whether a function may call itself directly.
    pub(crate) fn calls_itself(&self, function: FunctionId) -> bool {
        self.of_function(function).any(|(_, callees)| callees.contains(&function))
    }
}

fn components(callees: &[Callees]) -> Vec<Vec<FunctionId>> {
    let edges = (0..).zip(callees).flat_map(|(caller, own)| set_of(own.values().flatten()).into_iter().map(move |to| (caller, to.0)));
    let mut graph = DiGraph::<(), ()>::from_edges(edges);
    (graph.node_count()..callees.len()).for_each(|_| _ = graph.add_node(()));
    let members = |component: Vec<NodeIndex>| Vec::from_iter(set_of(component.into_iter().map(|index| FunctionId::new(index.index()))));
    // Kosaraju's algorithm, since it does not recurse; it lists callees before callers.
    kosaraju_scc(&graph).into_iter().map(members).collect()
}

/// What a call itself waits for, if it waits for another thread or a peer.
pub(crate) fn waits(call: &Call) -> Option<&str> {
    let waiting = matches!(call.sync, Some((SyncOp::Wait | SyncOp::Join | SyncOp::Meet, _)));
    (waiting || call.blocking == Some(Blocking::Peer)).then_some(match &call.callee {
        Callee::Direct(name) => name.as_str(),
        Callee::Indirect(_) | Callee::OneOf(_) => "an indirect call",
        Callee::Assembly => "inline assembly",
    })
}
