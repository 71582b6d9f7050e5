//! Merges a repair's critical sections that follow each other closely, as a JIT compiler coarsens locks, to save acquisitions.
//!
//! A *bridge* keeps the lock held from one section to the next. It has no loop, wait, callback, I/O or other lock, and takes less time than
//! the acquisition that it saves. It puts a read under an exclusive lock only if a write always precedes or follows that read, so readers
//! of read-mostly data still share the lock. A walk whose iterations are as quiet and as short locks once for all its elements.
//!
//! Per-address locks are not merged: a longer scope would hold two instances at once, which two threads may take in opposite orders.

use std::collections::BTreeSet;

use model::address::Address;
use model::ids::{FunctionId, NodeId};
use model::plan::Key;
use predictor::ordered::{Arrange, Gather};

use super::nesting::Nesting;
use super::place::exclusive_points;
use crate::base::sets::Set;
use crate::claim::Part;
use crate::config::Optimization;
use crate::context::Context;
use crate::mechanism::cost::CONTENDED_NS;
use crate::mechanism::group::Group;
use crate::observed::code::Point;
use crate::observed::spans::Does;
use crate::observed::totals::Frontier;
use crate::regions::region::{Region, measured};
use crate::sources::pairs::candidate::{Candidate, Unit};

/// Adds the bridges of each lock that `is_wanted`.
pub(super) fn coarsen(nesting: &Nesting<'_>, candidates: &[Candidate], groups: &mut [Group], is_wanted: impl Fn(&Group) -> bool) {
    let context = nesting.context;
    let is_one_lock = |group: &Group| group.key == Key::Type || matches!(group.address, Some(Address::Global { .. }));
    let wanted: Vec<usize> = (0..groups.len()).filter(|&n| is_one_lock(&groups[n]) && is_wanted(&groups[n])).collect();
    if wanted.is_empty() || !context.options.config.optimizations.has(Optimization::Sequences) {
        return;
    }

    for n in wanted {
        let others = groups.iter().enumerate().filter(|&(other, _)| other != n).flat_map(|(_, group)| group.acquirers());
        let (group, foreign) = (&groups[n], nesting.with_callers(others));
        let (held, exclusive) = (group.held_on_arrival(context), exclusive_points(nesting, group));
        let is_end = |point: &Point| !context.spans.has(*point, Does::WAITED) && !foreign.contains(point);
        let is_quiet =
            |&point: &Point| !context.spans.has(point, Does::ENDS_BRIDGE) && !foreign.contains(&point) && !nesting.may_lock(point);
        let mut bridges = Vec::new();
        for function in group.acquirers().filter(|&point| context.execution.at(point).ran).map(|point| point.0).gather::<BTreeSet<_>>() {
            let nodes = |test: &dyn Fn(&Point) -> bool| context.code.points(function).filter(test).map(|point| point.1).collect();
            let body = Body {
                context,
                function,
                sources: nodes(&|point| is_end(point) && (group.acquires(*point) || held.contains(point))),
                targets: nodes(&|point| is_end(point) && group.acquires(*point) && !held.contains(point)),
                quiet: nodes(&is_quiet),
            };
            bridges.extend(body.bridges(&body.writing(group, nodes(&|point| exclusive.contains(point)))));
        }
        let is_tight = |walk: &&Region| {
            let time = walk.executions.iter().map(|&(node, count)| count * context.execution.at((walk.head().0, node)).time).sum::<f64>();
            let is_short = time <= CONTENDED_NS * context.execution.at(walk.head()).count;
            is_short && walk.points().all(|point| is_quiet(&point) || context.walks.contains_key(&point))
        };
        let walks = candidates.iter().filter(|own| own.unit == Unit::Walk && group.acquires(own.head()) && !held.contains(&own.head()));
        bridges.extend(walks.flat_map(|own| &own.region).filter(is_tight).map(|walk| (walk.clone(), false)));
        for (bridge, is_exclusive) in bridges {
            groups[n].cover(context, Part { regions: vec![bridge], is_exclusive, ..Part::default() });
        }
    }
}

/// One lock in one function.
struct Body<'a> {
    context: &'a Context<'a>,
    function: FunctionId,
    /// The nodes at which a bridge can begin, those at which it can end, and those that it can cover.
    sources: Set<NodeId>,
    targets: Set<NodeId>,
    quiet: Set<NodeId>,
}

impl Body<'_> {
    /// The nodes that may run under an exclusive hold: the `exclusive` ones, and those that never run without one close by.
    fn writing(&self, group: &Group, exclusive: Set<NodeId>) -> Set<NodeId> {
        let flow = self.context.code.flow(self.function);
        let mut open: Vec<NodeId> = flow.nodes().filter(|&node| self.quiet.contains(node) || self.sources.contains(node)).collect();
        open.arrange_by_key(|&node| flow.rank(node));
        let all_in = |set: &Set<NodeId>, nodes: &[NodeId]| !nodes.is_empty() && nodes.iter().all(|&node| set.contains(node));
        let (mut before, mut after) = (exclusive.clone(), exclusive.clone());
        for &node in open.iter().rev() {
            let mut onward = flow.successors(node).to_vec();
            if onward.iter().any(|&next| before.contains(next)) {
                onward.retain(|&next| before.contains(next) || flow.may_go_on(next, node));
            }
            before.extend(all_in(&before, &onward).then_some(node));
        }
        for &node in &open {
            after.extend(all_in(&after, flow.predecessors(node)).then_some(node));
        }
        before.unite(&after);
        // A shared region would become exclusive as a whole, also on its paths without a write.
        let wide = group.regions.iter().filter(|region| region.frontier.function == self.function && !region.is_single());
        let stays: Set<NodeId> = wide.flat_map(Region::points).map(|point| point.1).filter(|&node| !exclusive.contains(node)).collect();
        before.iter().filter(|&node| !stays.contains(node)).collect()
    }

    /// The bridges, each with whether it is exclusive.
    fn bridges(&self, writing: &Set<NodeId>) -> Vec<(Region, bool)> {
        let (flow, function) = (self.context.code.flow(self.function), self.function);
        let mut found = Vec::new();
        for is_exclusive in [false, true] {
            let is_alike = |node: NodeId| writing.contains(node) == is_exclusive;
            let is_free = |node: NodeId| self.quiet.contains(node) && is_alike(node) && !self.sources.contains(node);
            let barred: Set<NodeId> = flow.nodes().filter(|&node| !is_free(node)).collect();
            for head in self.sources.iter().filter(|&head| is_alike(head) && self.context.execution.at((function, head)).ran) {
                for tail in self.targets.iter().filter(|&tail| is_alike(tail) && flow.rank(head) < flow.rank(tail)) {
                    let Some(interior) = flow.between(head, tail, &barred) else { continue };
                    let time: f64 = interior.iter().map(|node| self.context.execution.at((function, node)).time).sum();
                    if time <= CONTENDED_NS {
                        found.push((measured(self.context, Frontier { function, head, tail }, interior), is_exclusive));
                    }
                }
            }
        }
        found
    }
}
