//! Decides where one function acquires, downgrades and releases one variable's lock (Weeratunge et al., Figure 6, second part).
//!
//! The runtime tags a held lock with a *label*, the node that last acquired it. So this module computes, for each label, which constraints
//! (ranges that need the lock) may be active. The lock is released on edges where none stays active, and downgraded where only READ ones
//! do. A release is placed only for labels that can reach its edge, which subsumes the paper's rules for redundant releases.
//!
//! Additions to the figure:
//! - An access outside all regions, or that needs a stronger mode than its region, takes the lock itself, even if it never ran.
//! - A constraint that starts where the lock is certainly held in a strong enough mode extends that hold instead of acquiring (`join`).
//! - A lock that may later be upgraded is taken in update mode (U), and is downgraded from exclusive mode only to U. So two upgraders never
//!   wait for each other.
//!
//! `optimize` says which of this can be turned off. Not here: lifting acquisitions out of loops (`lift`).

use std::collections::{BTreeMap, BTreeSet};

use model::ids::NodeId;
use model::pair::Mode;
use predictor::ordered::{Gather, map_of};

use super::constraint::{ConstraintId, Constraints};
use crate::base::flow::Flow;
use crate::base::sets::Set;
use crate::config::{Optimization, Optimizations};

/// What one function and variable need.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Demand<'a> {
    /// The function's graph.
    pub flow: &'a Flow,
    /// What must be held where.
    pub constraints: &'a Constraints,
    /// The mode that each access of the function itself needs while it runs.
    pub accesses: &'a BTreeMap<NodeId, Mode>,
    /// The strongest mode in which each call may acquire the lock.
    pub calls: &'a BTreeMap<NodeId, Mode>,
    /// Who may enter while a hold that has written waits for its next write.
    pub between_writes: BetweenWrites,
    /// What may be left out.
    pub optimizations: Optimizations,
}

/// Who may enter between two writes of a READ pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BetweenWrites {
    /// Readers, as in passing runs.
    Readers,
    /// Nobody. In a correlated set a reader of one variable, seen there in passing runs, says nothing of one that reads all of them half written.
    Nobody,
}

/// What an edge does to a hold with a label.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EdgeAction {
    /// Gives it up.
    Release,
    /// Weakens it to R.
    Degrade,
    /// Weakens X to U: readers get in until it is to be X again.
    DegradeToUpdate,
}

/// The weakest and the strongest mode that a hold may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Strength {
    /// At least this.
    pub least: Mode,
    /// At most this.
    pub most: Mode,
}

/// Where a hold may be, by the node of its latest acquisition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Holds {
    /// Whether there may be none.
    pub none: bool,
    /// By label.
    pub labels: BTreeMap<NodeId, Strength>,
}

/// What is done on each edge, by label.
pub(crate) type Edges = BTreeMap<(NodeId, NodeId), BTreeMap<NodeId, EdgeAction>>;

/// What may be held on arrival at each node, and while it runs.
pub(crate) type Followed = (BTreeMap<NodeId, Holds>, BTreeMap<NodeId, Holds>);

/// All operations of one function on the lock of one variable.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Placement {
    /// Before nodes, with how strongly.
    pub acquires: BTreeMap<NodeId, Mode>,
    /// On edges, by label.
    pub edges: Edges,
    /// What may be held when control arrives at a node, before its acquisition; absent where nothing is.
    pub arriving: BTreeMap<NodeId, Holds>,
    /// What may be held while a node runs; absent where nothing is.
    pub running: BTreeMap<NodeId, Holds>,
    /// Heads that acquire nothing, since the lock is certainly held.
    pub joined: BTreeSet<NodeId>,
    /// Labels that begin in U.
    pub updates: BTreeSet<NodeId>,
    /// Releases that the paper's rule would place and that can meet no hold: edge and label.
    pub left_out: BTreeSet<(NodeId, NodeId, NodeId)>,
}

/// Places the operations. `updates` are labels already known to be upgraded from elsewhere.
pub(crate) fn place(demand: &Demand<'_>, updates: &BTreeSet<NodeId>) -> Placement {
    let mut updates = updates.clone();
    loop {
        let placement = settle(demand, &updates);
        let more = upgraded(demand, &placement);
        if more.is_subset(&updates) {
            return placement;
        }
        updates.extend(more);
    }
}

/// Labels whose hold, at R, may meet a stronger acquisition.
fn upgraded(demand: &Demand<'_>, placement: &Placement) -> BTreeSet<NodeId> {
    let weak = |holds: &Holds| -> Vec<NodeId> {
        holds.labels.iter().filter(|(_, strength)| strength.least == Mode::R).map(|(&label, _)| label).collect()
    };
    let mut found = BTreeSet::new();
    for (node, _) in placement.acquires.iter().filter(|&(_, &mode)| mode > Mode::R) {
        found.extend(placement.arriving.get(node).map(weak).unwrap_or_default());
    }
    for (node, _) in demand.calls.iter().filter(|&(_, &mode)| mode > Mode::R) {
        found.extend(placement.running.get(node).map(weak).unwrap_or_default());
    }
    found
}

/// What each node does on arrival.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Decisions {
    acquires: BTreeMap<NodeId, Mode>,
    joined: BTreeSet<NodeId>,
}

/// With the labels to be upgraded known: heads first, then accesses that they leave bare, then what turns out redundant.
fn settle(demand: &Demand<'_>, updates: &BTreeSet<NodeId>) -> Placement {
    let mode_at = |node: NodeId, mode: Mode| if updates.contains(&node) { mode.max(Mode::U) } else { mode };
    let mut decisions = Decisions::default();
    for constraint in &demand.constraints.list {
        let own = demand.accesses.get(&constraint.head).copied().unwrap_or(Mode::R);
        let mode = mode_at(constraint.head, constraint.mode.max(own));
        decisions.acquires.entry(constraint.head).and_modify(|known| *known = mode.max(*known)).or_insert(mode);
    }
    let heads = decisions.acquires.clone();
    let mut placement = solve(demand, &decisions, updates);
    for (&node, &mode) in demand.accesses {
        if !decisions.acquires.contains_key(&node) && !is_held(&placement, node, mode) {
            decisions.acquires.insert(node, mode_at(node, mode));
        }
    }
    placement = solve(demand, &decisions, updates);
    if !demand.optimizations.has(Optimization::Acquisitions) {
        return placement;
    }
    for (&node, &mode) in &heads {
        if is_held(&placement, node, mode) {
            decisions.acquires.remove(&node);
            decisions.joined.insert(node);
        }
    }
    // Joining makes labels more precise, and holds shorter: what relied on a longer one gets its acquisition after all.
    loop {
        placement = solve(demand, &decisions, updates);
        let bare = Vec::from_iter(decisions.joined.iter().copied().filter(|&node| !is_held(&placement, node, heads[&node])));
        let is_open = |node: &NodeId| !decisions.acquires.contains_key(node) && !decisions.joined.contains(node);
        let naked = Vec::from_iter(demand.accesses.iter().filter(|&(node, &mode)| is_open(node) && !is_held(&placement, *node, mode)));
        if bare.is_empty() && naked.is_empty() {
            return placement;
        }
        for node in bare {
            decisions.joined.remove(&node);
            decisions.acquires.insert(node, heads[&node]);
        }
        for (&node, &mode) in naked {
            decisions.acquires.insert(node, mode_at(node, mode));
        }
    }
}

/// Whether the lock is certainly held in at least `mode` when control arrives at `node`.
fn is_held(placement: &Placement, node: NodeId, mode: Mode) -> bool {
    placement.arriving.get(&node).is_some_and(|holds| !holds.none && holds.labels.values().all(|strength| strength.least >= mode))
}

type Obligations = BTreeMap<NodeId, Set<ConstraintId>>;

/// Follows holds through the function, given what each node does.
fn solve(demand: &Demand<'_>, decisions: &Decisions, updates: &BTreeSet<NodeId>) -> Placement {
    let edges = edge_actions(demand, &obligations(demand, decisions), updates);
    let mut placement = Placement {
        acquires: decisions.acquires.clone(),
        joined: decisions.joined.clone(),
        updates: updates.clone(),
        ..Placement::default()
    };
    let entry = demand.flow.nodes().take(1).map(|entry| (entry, Holds { none: true, labels: BTreeMap::new() })).collect();
    (placement.arriving, placement.running) = follow(demand.flow, (&placement, &edges), entry, &|_| true);
    placement.arriving.retain(|_, holds| !holds.labels.is_empty());
    placement.running.retain(|_, holds| !holds.labels.is_empty());
    // A degrade that can only meet holds in R, or a release of a label that is not held there, is left out.
    for ((from, to), actions) in edges {
        let Some(holds) = placement.running.get(&from) else { continue };
        let useful = |label: &NodeId, action: &EdgeAction| match (holds.labels.get(label), action) {
            (Some(strength), EdgeAction::Degrade) => strength.most > Mode::R,
            (Some(strength), EdgeAction::DegradeToUpdate) => strength.most > Mode::U,
            (held, EdgeAction::Release) => held.is_some(),
            (None, EdgeAction::Degrade | EdgeAction::DegradeToUpdate) => false,
        };
        let kept: BTreeMap<NodeId, EdgeAction> = actions.into_iter().filter(|(label, action)| useful(label, action)).gather();
        if !kept.is_empty() {
            placement.edges.insert((from, to), kept);
        }
    }
    leave_out_redundant(demand, &mut placement);
    placement
}

/// Takes note of the releases that the rule of the paper (*INRelease*) would place beyond those that are needed, or places them. A
/// release of a label with which the lock cannot be held does nothing, so either is right. Where the label's hold stays for another constraint
/// there is nothing to place: the paper's operations name a mode as well, ours do not.
fn leave_out_redundant(demand: &Demand<'_>, placement: &mut Placement) {
    for constraint in demand.constraints.list.iter().filter(|constraint| placement.acquires.contains_key(&constraint.head)) {
        for from in demand.flow.nodes().filter(|&node| constraint.covers(node) && demand.flow.is_reachable(node)) {
            let held = |label| placement.running.get(&from).is_some_and(|holds| holds.labels.contains_key(&label));
            if held(constraint.head) {
                continue;
            }
            let ends = demand.flow.successors(from).iter().filter(|&&to| !constraint.carries(from, to));
            placement.left_out.extend(ends.map(|&to| (from, to, constraint.head)));
        }
    }
    if !demand.optimizations.has(Optimization::Releases) {
        for (from, to, label) in core::mem::take(&mut placement.left_out) {
            placement.edges.entry((from, to)).or_default().insert(label, EdgeAction::Release);
        }
    }
}

/// The obligations of each label while a node runs, from those on arrival.
fn while_running(demand: &Demand<'_>, decisions: &Decisions, node: NodeId, arriving: Option<&Obligations>) -> Obligations {
    let own = || demand.constraints.beginning_at(node);
    let mut running = arriving.cloned().unwrap_or_default();
    if decisions.acquires.contains_key(&node) {
        let mut all = own();
        for obligations in running.values() {
            all.unite(obligations);
        }
        return map_of([(node, all)]);
    }
    if decisions.joined.contains(&node) {
        for obligations in running.values_mut() {
            obligations.unite(&own());
        }
    }
    running
}

/// For each node, the constraints that may be in force per label while it runs; least fixpoint.
fn obligations(demand: &Demand<'_>, decisions: &Decisions) -> BTreeMap<NodeId, Obligations> {
    let flow = demand.flow;
    let [mut arriving, mut running]: [BTreeMap<NodeId, Obligations>; 2] = Default::default();
    let mut work: BTreeSet<((u32, NodeId), NodeId)> = decisions.acquires.keys().map(|&node| (flow.rank(node), node)).gather();
    while let Some((_, node)) = work.pop_first() {
        let now = while_running(demand, decisions, node, arriving.get(&node));
        for &to in flow.successors(node) {
            let mut changed = false;
            for (&label, obligations) in &now {
                let carried: Set<ConstraintId> = obligations.iter().filter(|&id| demand.constraints.get(id).carries(node, to)).collect();
                if !carried.is_empty() {
                    changed |= arriving.entry(to).or_default().entry(label).or_default().unite(&carried);
                }
            }
            if changed {
                work.insert((flow.rank(to), to));
            }
        }
        running.insert(node, now);
    }
    running
}

/// Per edge and label: release where no obligation stays, degrade where only READ ones do: to U where the hold may be upgraded later.
fn edge_actions(demand: &Demand<'_>, running: &BTreeMap<NodeId, Obligations>, updates: &BTreeSet<NodeId>) -> Edges {
    let mut edges: Edges = BTreeMap::new();
    for (&node, labels) in running {
        for &to in demand.flow.successors(node) {
            for (&label, obligations) in labels {
                let needed = obligations.iter().map(|id| demand.constraints.get(id)).filter(|c| c.carries(node, to)).map(|c| c.mode).max();
                let action = match needed {
                    None => Some(EdgeAction::Release),
                    Some(Mode::R) if !updates.contains(&label) => Some(EdgeAction::Degrade),
                    Some(Mode::R | Mode::U) if demand.between_writes == BetweenWrites::Readers => Some(EdgeAction::DegradeToUpdate),
                    Some(_) => None,
                };
                if let Some(action) = action {
                    edges.entry((node, to)).or_default().insert(label, action);
                }
            }
        }
    }
    edges
}

/// Which holds, how strong, may arrive at and exist during each node, given all operations and what is `entering` some nodes.
fn follow(
    flow: &Flow,
    (placement, edges): (&Placement, &Edges),
    mut entering: Vec<(NodeId, Holds)>,
    within: &dyn Fn(NodeId) -> bool,
) -> Followed {
    let (mut arriving, mut running, mut work) = (BTreeMap::new(), BTreeMap::new(), BTreeSet::new());
    loop {
        for (to, holds) in entering.drain(..).filter(|&(to, _)| within(to)) {
            let known = arriving.contains_key(&to);
            if merge(arriving.entry(to).or_default(), &holds) || !known {
                work.insert(flow.rank(to));
            }
        }
        let Some((_, node)) = work.pop_first() else { return (arriving, running) };
        let now = hold_running(placement, node, &arriving[&node]);
        entering.extend(flow.successors(node).iter().map(|&to| (to, over_edge(&now, edges.get(&(node, to))))));
        running.insert(node, now);
    }
}

fn hold_running(placement: &Placement, node: NodeId, arriving: &Holds) -> Holds {
    let Some(&mode) = placement.acquires.get(&node) else { return arriving.clone() };
    let held = arriving.labels.values();
    let least = held.clone().map(|strength| strength.least).min().filter(|_| !arriving.none);
    let most = held.map(|strength| strength.most).max();
    let strength = Strength { least: least.map_or(mode, |least| least.max(mode)), most: most.map_or(mode, |most| most.max(mode)) };
    Holds { none: false, labels: map_of([(node, strength)]) }
}

fn over_edge(holds: &Holds, actions: Option<&BTreeMap<NodeId, EdgeAction>>) -> Holds {
    let mut left = Holds { none: holds.none, labels: BTreeMap::new() };
    for (&label, &strength) in &holds.labels {
        let most = match actions.and_then(|actions| actions.get(&label)) {
            Some(EdgeAction::Release) => None,
            Some(EdgeAction::Degrade) => Some(Mode::R),
            Some(EdgeAction::DegradeToUpdate) => Some(Mode::U),
            None => Some(Mode::X),
        };
        left.none |= most.is_none();
        left.labels.extend(most.map(|most| (label, Strength { least: strength.least.min(most), most: strength.most.min(most) })));
    }
    left
}

/// Adds what may arrive over one more edge; whether that is new.
fn merge(into: &mut Holds, from: &Holds) -> bool {
    let before = into.clone();
    into.none |= from.none;
    for (&label, &strength) in &from.labels {
        let known = into.labels.entry(label).or_insert(strength);
        *known = Strength { least: known.least.min(strength.least), most: known.most.max(strength.most) };
    }
    *into != before
}

/// Which holds may arrive at and exist during each node of `within`, on paths that begin at `from` and stay in `within`.
pub(crate) fn follow_along(flow: &Flow, placement: &Placement, from: NodeId, within: &Set<NodeId>) -> Followed {
    let start = placement.running.get(&from).cloned().unwrap_or(Holds { none: true, labels: BTreeMap::new() });
    let entering = flow.successors(from).iter().map(|&to| (to, over_edge(&start, placement.edges.get(&(from, to))))).collect();
    let (arriving, mut running) = follow(flow, (placement, &placement.edges), entering, &|node| within.contains(node));
    running.insert(from, start);
    (arriving, running)
}
