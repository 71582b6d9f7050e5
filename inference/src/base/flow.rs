//! Walking one function's control-flow graph: predecessors, reverse postorder, and the nodes between two nodes.

use std::collections::BTreeMap;

use model::ids::NodeId;
use model::program::{Function, NodeKind};
use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};
use petgraph::visit::{DfsPostOrder, Walker};

use super::sets::Set;

/// A function's graph, walkable both ways.
#[derive(Clone, Debug)]
pub struct Flow {
    successors: Vec<Vec<NodeId>>,
    predecessors: Vec<Vec<NodeId>>,
    /// Place of each node in reverse postorder from the entry; `None` where unreachable.
    rank: Vec<Option<u32>>,
    /// The nodes from which a path leads to a return.
    returning: Set<NodeId>,
}

impl Flow {
    /// The graph of `function`.
    #[must_use]
    pub fn of(function: &Function) -> Self {
        let successors: Vec<Vec<NodeId>> = function.nodes.iter().map(|node| node.successors.clone()).collect();
        let mut predecessors = vec![Vec::new(); successors.len()];
        (0..).map(NodeId).zip(&successors).for_each(|(from, next)| next.iter().for_each(|to| predecessors[to.index()].push(from)));
        let rank = rank(&successors);
        let returns = (0..successors.len()).map(NodeId::new).filter(|&node| function.node(node).kind == NodeKind::Return);
        let returning = Set::closure(returns, |node| predecessors[node.index()].iter().copied());
        Self { successors, predecessors, rank, returning }
    }

    /// Where control goes from `node`.
    #[must_use]
    pub fn successors(&self, node: NodeId) -> &[NodeId] {
        &self.successors[node.index()]
    }

    /// Where control comes from.
    #[must_use]
    pub fn predecessors(&self, node: NodeId) -> &[NodeId] {
        &self.predecessors[node.index()]
    }

    /// All nodes.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.successors.len()).map(NodeId::new)
    }

    /// How many nodes there are.
    #[must_use]
    pub fn size(&self) -> usize {
        self.successors.len()
    }

    /// Its place in reverse postorder; nodes that the entry does not reach come last.
    #[must_use]
    pub fn rank(&self, node: NodeId) -> (u32, NodeId) {
        (self.rank[node.index()].unwrap_or(u32::MAX), node)
    }

    /// Whether the entry reaches `node`.
    #[must_use]
    pub fn is_reachable(&self, node: NodeId) -> bool {
        self.rank[node.index()].is_some()
    }

    /// Whether it is the header of one of the [`Self::loops`].
    pub(crate) fn is_header(&self, node: NodeId) -> bool {
        self.predecessors(node).iter().any(|&from| self.is_reachable(from) && self.rank(node) <= self.rank(from))
    }

    /// The nodes strictly inside paths from `head` to `tail` that have neither end, and no node of `barred`, in their
    /// interior; `None` where there is no such path. With `head == tail`: the loops through it.
    #[must_use]
    pub fn between(&self, head: NodeId, tail: NodeId, barred: &Set<NodeId>) -> Option<Set<NodeId>> {
        let open = |node: NodeId| node != head && node != tail && !barred.contains(node);
        let forward = walk(self.successors(head), |node| self.successors(node), open);
        let backward = walk(self.predecessors(tail), |node| self.predecessors(node), open);
        let direct = self.successors(head).contains(&tail);
        let mut inside = forward;
        inside.intersect(&backward);
        (direct || !inside.is_empty()).then_some(inside)
    }

    /// The node after an `if` without `else` whose straight body has this node, and no other that `counts`. A branch that never returns, as
    /// to `abort`, leaves the body straight.
    pub(crate) fn after_optional(&self, node: NodeId, counts: impl Fn(NodeId) -> bool) -> Option<NodeId> {
        let goes_on = |from: NodeId, to: NodeId| self.returning.contains(to) || !self.returning.contains(from);
        let onward = |from: NodeId| self.successors(from).iter().copied().filter(move |&to| goes_on(from, to));
        let is_straight = |node: NodeId| self.predecessors(node).len() == 1 && onward(node).count() == 1;
        let end = |step: &dyn Fn(NodeId) -> Option<NodeId>| {
            std::iter::successors(step(node), |&next| step(next)).take(self.size()).find(|&other| !is_straight(other) || counts(other))
        };
        let (before, behind) = (end(&|to| self.predecessors(to).first().copied()), end(&|from| onward(from).next()));
        let (branch, join) = before.zip(behind).filter(|_| is_straight(node))?;
        self.successors(branch).contains(&join).then_some(join)
    }

    /// The largest sets of nodes of `within` between which control may go round, over edges that are `open`.
    #[must_use]
    pub fn cycles(&self, within: &Set<NodeId>, open: impl Fn(NodeId, NodeId) -> bool) -> Vec<Set<NodeId>> {
        let retreats = |from: NodeId| self.successors(from).iter().any(|&to| within.contains(to) && self.rank(to) <= self.rank(from));
        if !within.iter().any(retreats) {
            return Vec::new();
        }
        let nodes = Vec::from_iter(within.iter());
        let index = |node: NodeId| nodes.binary_search(&node).ok().map(NodeIndex::new);
        let edges = nodes.iter().flat_map(|&from| self.successors(from).iter().map(move |&to| (from, to)));
        let graph =
            DiGraph::<(), ()>::from_edges(edges.filter(|&(from, to)| open(from, to)).filter_map(|(from, to)| index(from).zip(index(to))));
        let cyclic =
            kosaraju_scc(&graph).into_iter().filter(|component| component.len() > 1 || graph.contains_edge(component[0], component[0]));
        cyclic.map(|component| component.into_iter().map(|index| nodes[index.index()]).collect()).collect()
    }

    /// The loops by header: the nodes that reach an edge back to it without leaving through it.
    #[must_use]
    pub fn loops(&self) -> BTreeMap<NodeId, Set<NodeId>> {
        let mut bodies: BTreeMap<NodeId, Set<NodeId>> = BTreeMap::new();
        for from in self.nodes().filter(|&node| self.is_reachable(node)) {
            for &header in self.successors(from).iter().filter(|&&to| self.rank(to) <= self.rank(from)) {
                let inside = |node: NodeId| node != header && self.rank(node) > self.rank(header);
                let mut body = walk(&[from], |node| self.predecessors(node), inside);
                body.insert(header);
                bodies.entry(header).or_default().unite(&body);
            }
        }
        bodies
    }

    /// The smallest loop with both nodes in it, if any.
    #[must_use]
    pub fn innermost_loop(&self, one: NodeId, other: NodeId) -> Option<Set<NodeId>> {
        let around = self.loops().into_values().filter(|body| body.contains(one) && body.contains(other));
        around.min_by_key(Set::len)
    }

    /// The nodes of `within` that lie on paths from `head` to `tail` inside it. `tail` is one of them only if a path passes it
    /// and comes back; `head` never is.
    #[must_use]
    pub fn inside(&self, head: NodeId, tail: NodeId, within: &Set<NodeId>) -> Set<NodeId> {
        let open = |node: NodeId| node != head && within.contains(node);
        let mut nodes = self.after(head, open);
        nodes.intersect(&walk(self.predecessors(tail), |node| self.predecessors(node), open));
        nodes
    }

    /// Whether control can get from a node to a return or to `back`, and does not only unwind or abort.
    pub(crate) fn may_go_on(&self, node: NodeId, back: NodeId) -> bool {
        self.returning.contains(node) || node == back || self.after(node, |_| true).contains(back)
    }

    /// The nodes that `head` leads to through `open` ones, without itself.
    pub(crate) fn after(&self, head: NodeId, open: impl Fn(NodeId) -> bool) -> Set<NodeId> {
        walk(self.successors(head), |node| self.successors(node), |node| node != head && open(node))
    }
}

/// The nodes reached from `starts`, going only through nodes that are `open`.
fn walk<'a>(starts: &[NodeId], next: impl Fn(NodeId) -> &'a [NodeId], open: impl Fn(NodeId) -> bool) -> Set<NodeId> {
    let is_open = |node: &NodeId| open(*node);
    Set::closure(starts.iter().copied().filter(is_open), |node| next(node).iter().copied().filter(is_open))
}

/// Reverse postorder numbers from node 0.
fn rank(successors: &[Vec<NodeId>]) -> Vec<Option<u32>> {
    let edges = (0_u32..).zip(successors).flat_map(|(from, next)| next.iter().map(move |to| (from, to.0)));
    // An edge to itself changes no order, and gives a function of one node its vertex.
    let (graph, mut rank) = (DiGraph::<(), ()>::from_edges(edges.chain([(0, 0)])), vec![None; successors.len()]);
    let postorder = Vec::from_iter(DfsPostOrder::new(&graph, NodeIndex::new(0)).iter(&graph).take(successors.len()));
    (0..).zip(postorder.iter().rev()).for_each(|(place, node)| rank[node.index()] = Some(place));
    rank
}
