//! The lock-order graph: its edges, their witnesses, and its cycles.

use std::collections::BTreeMap;

use model::ids::{FunctionId, NodeId, VariableId};
use model::pair::Mode;
use model::program::Program;
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};
use predictor::ordered::{Arrange, Gather};

use crate::base::flow::Flow;
use crate::calls::Calls;
use crate::paper::calls::program_lock::{ProgramLockId, ProgramLocks};

/// A lock of either kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LockKey {
    /// Injected, for a variable.
    Injected(VariableId),
    /// The program's own.
    Program(ProgramLockId),
}

/// A thread may wait for `acquired` while it holds `held`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Edge {
    /// The lock held.
    pub held: LockKey,
    /// In at most this mode.
    pub held_mode: Mode,
    /// The lock waited for.
    pub acquired: LockKey,
    /// In this mode.
    pub acquired_mode: Mode,
}

/// Where an edge arises.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Witness {
    /// In this function.
    pub function: FunctionId,
    /// The held lock was taken here.
    pub from: NodeId,
    /// The other one is taken here.
    pub at: NodeId,
}

/// The lock-order graph.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct OrderGraph {
    /// All edges with their witnesses, sorted.
    pub edges: BTreeMap<Edge, Vec<Witness>>,
}

/// What the graph is made from.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OrderFacts<'a> {
    /// The program.
    pub program: &'a Program,
    /// The call graph.
    pub calls: &'a Calls,
    /// The same without calls before which the thread gives up its injected locks (`ends::endings`).
    pub going_on: &'a Calls,
    /// By `FunctionId`.
    pub flows: &'a [Flow],
    /// The program's own locks.
    pub locks: &'a ProgramLocks,
}

impl<'a> OrderFacts<'a> {
    /// The calls during which a lock that is held before stays held.
    pub(crate) fn calls_under(&self, held: LockKey) -> &'a Calls {
        match held {
            LockKey::Injected(_) => self.going_on,
            LockKey::Program(_) => self.calls,
        }
    }
}

/// One lock held, with where it was taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Origin {
    /// Which.
    pub lock: LockKey,
    /// Where.
    pub from: NodeId,
}

/// The places of injected locks in their total order.
pub(crate) type Rank = BTreeMap<VariableId, u32>;

impl OrderGraph {
    pub(super) fn new(mut found: Vec<(Edge, Witness)>) -> Self {
        // Sorting once is much quicker than looking every edge up.
        found.sort_unstable();
        found.dedup();
        let runs = found.chunk_by(|a, b| a.0 == b.0).filter_map(|run| Some((run.first()?.0, run)));
        Self { edges: runs.map(|(edge, run)| (edge, run.iter().map(|(_, witness)| *witness).collect())).gather() }
    }

    /// The locks of each cycle of waits, largest sets that wait on each other: for each component, its edges.
    pub(crate) fn cycles(&self) -> Vec<Vec<Edge>> {
        let edges: Vec<&Edge> = self.edges.keys().collect();
        let mut graph: DiGraph<(), ()> = DiGraph::new();
        let nodes: Vec<NodeIndex> = edges.iter().map(|_| graph.add_node(())).collect();
        // One hub for each lock and mode of acquisition keeps the graph linear in the number of edges.
        let mut hubs: BTreeMap<(LockKey, Mode), NodeIndex> = BTreeMap::new();
        for (edge, &node) in edges.iter().zip(&nodes) {
            let hub = *hubs.entry((edge.acquired, edge.acquired_mode)).or_insert_with(|| graph.add_node(()));
            graph.add_edge(node, hub, ());
        }
        for (edge, &node) in edges.iter().zip(&nodes) {
            let blocked = [Mode::R, Mode::U, Mode::X].into_iter().filter(|mode| !mode.compatible(edge.held_mode));
            graph.extend_with_edges(blocked.filter_map(|mode| Some((*hubs.get(&(edge.held, mode))?, node))));
        }
        let members = |component: Vec<NodeIndex>| {
            let mut found: Vec<Edge> = component.iter().filter_map(|node| edges.get(node.index())).map(|&&edge| edge).collect();
            found.sort_unstable();
            found
        };
        let mut cycles = Vec::from_iter(kosaraju_scc(&graph).into_iter().filter(|component| component.len() > 1).map(members));
        cycles.arrange_by(Ord::cmp);
        cycles
    }
}
