//! Computes a pair's *region*, the code that its lock covers: all paths from the first access (head) to the second (tail) that neither wait
//! nor continue into the next unit of work, such as the next iteration of a worker's loop.
//!
//! A call that only might wait does not exclude a path: the runtime releases the lock if it does wait.

use std::collections::BTreeMap;

use model::ids::NodeId;

use super::refusal::Refusal;
use crate::base::sets::Set;
use crate::calls::waits;
use crate::context::Context;
use crate::observed::code::Point;
use crate::observed::spans::Does;
use crate::observed::totals::Frontier;

/// The code over which a lock is held.
#[derive(Clone, Debug)]
pub(crate) struct Region {
    pub(crate) frontier: Frontier,
    pub(crate) interior: Set<NodeId>,
    /// Nodes at which paths from head to tail leave it.
    pub(crate) ends_at: Vec<NodeId>,
    /// One of those that waits.
    pub(crate) except: Option<NodeId>,
    /// Its nodes that ran, each with its executions within the region in one run.
    pub(crate) executions: Vec<(NodeId, f64)>,
    /// Nanoseconds of one hold.
    pub(crate) length: f64,
}

/// Which loops a region may continue through.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Span {
    OneUnit,
    /// Also work loops that lie wholly between the ends.
    OverLoops,
    /// Also the rest of the loops around the head alone, unless they are work loops.
    FromLoop,
    /// As `OneUnit`, and the innermost loop around both ends.
    OwnLoop,
}

impl Region {
    /// The region of a pair.
    pub(crate) fn of(context: &Context<'_>, frontier: Frontier, span: Span) -> Result<Self, Refusal> {
        let Frontier { function, head, tail } = frontier;
        let (flow, loops) = (context.code.flow(function), context.code.loops(function));
        let all = flow.between(head, tail, &Set::default()).ok_or(Refusal::SpansIterations)?;
        if [head, tail].iter().any(|&end| context.spans.has((function, end), Does::UNSEEN_WAIT)) {
            return Err(Refusal::Waits);
        }
        let own = context.code.loop_around(function, head, tail).filter(|_| span == Span::OwnLoop).map(|(header, _)| header);
        let leaves_unit = |node: NodeId| match loops.get(&node) {
            Some(body) if body.contains(head) && !body.contains(tail) && span == Span::FromLoop => {
                context.spans.has((function, node), Does::WORK_LOOP)
            }
            Some(body) if body.contains(head) => !context.walks.contains_key(&(function, node)),
            Some(body) if body.contains(tail) => false,
            _ => !matches!(span, Span::OverLoops | Span::FromLoop) && context.spans.has((function, node), Does::WORK_LOOP),
        };
        let mut barred: Set<NodeId> = all.iter().chain([head, tail]).filter(|&node| Some(node) != own && leaves_unit(node)).collect();
        let within = flow.between(head, tail, &barred).filter(|_| !barred.contains(head) && !barred.contains(tail));
        // Only a gate lock begins at a semaphore, and it keeps the others in its region free.
        let is_gated = |node: NodeId| [head, node].iter().all(|&at| context.code.call((function, at)).and_then(waits) == Some("sem_wait"));
        let waiting: Vec<NodeId> = within
            .ok_or(Refusal::SpansIterations)?
            .iter()
            .filter(|&node| context.spans.has((function, node), Does::WAIT) && !is_gated(node))
            .collect();
        barred.extend(waiting.iter().copied());
        let interior = flow.between(head, tail, &barred).ok_or(Refusal::Waits)?;
        let mut region = Self { except: waiting.first().copied(), ..bounded(context, frontier, interior) };
        region.ends_at.retain(|&node| all.contains(node));
        Ok(region)
    }

    /// Whether it is one execution of one node.
    pub(crate) fn is_single(&self) -> bool {
        self.frontier.head == self.frontier.tail && self.interior.is_empty()
    }

    /// Its head, its tail, and the nodes between.
    pub(crate) fn points(&self) -> impl Iterator<Item = Point> + '_ {
        let Frontier { function, head, tail } = self.frontier;
        [head, tail].into_iter().chain(self.interior.iter()).map(move |node| (function, node))
    }

    pub(crate) fn head(&self) -> Point {
        (self.frontier.function, self.frontier.head)
    }

    pub(crate) fn contains(&self, point: Point) -> bool {
        self.points().any(|own| own == point)
    }

    /// Whether one of its nodes does anything of a mask.
    pub(crate) fn spans(&self, context: &Context<'_>, mask: Does) -> bool {
        self.points().any(|point| context.spans.has(point, mask))
    }
}

/// A region that ends wherever a path leaves its interior.
pub(crate) fn bounded(context: &Context<'_>, frontier @ Frontier { function, head, tail }: Frontier, interior: Set<NodeId>) -> Region {
    let next = interior.iter().chain([head]).flat_map(|node| context.code.flow(function).successors(node)).copied();
    let ends_at: Set<NodeId> = next.filter(|&node| node != tail && !interior.contains(node)).collect();
    Region { ends_at: ends_at.iter().collect(), ..measured(context, frontier, interior) }
}

/// The region of one node.
pub(crate) fn single(context: &Context<'_>, (function, node): Point) -> Region {
    let ends_at = context.code.flow(function).successors(node).to_vec();
    Region { ends_at, ..measured(context, Frontier { function, head: node, tail: node }, Set::default()) }
}

/// A region with its executions and length. Outside inner loops no node runs in it more often than its head.
pub(crate) fn measured(context: &Context<'_>, frontier: Frontier, interior: Set<NodeId>) -> Region {
    let Frontier { function, head, tail } = frontier;
    let (flow, at) = (context.code.flow(function), |node: NodeId| context.execution.at((function, node)));
    let (mut repeats, mut holds): (BTreeMap<NodeId, f64>, f64) = (BTreeMap::new(), at(head).count);
    for (&header, body) in context.code.loops(function).iter().filter(|(header, _)| interior.contains(**header)) {
        let is_closed = flow.predecessors(header).iter().any(|&from| body.contains(from) && (interior.contains(from) || from == head));
        if is_closed && !body.contains(head) {
            let iterations = context.execution.iterations(&context.code, function, header);
            body.iter().filter(|&node| node != tail).for_each(|node| *repeats.entry(node).or_insert(1.0) *= iterations);
        } else if is_closed && flow.rank(tail) <= flow.rank(head) {
            holds /= context.execution.iterations(&context.code, function, header);
        }
    }
    let nodes: Set<NodeId> = interior.iter().chain([head, tail]).filter(|&node| at(node).count > 0.0).collect();
    let within = |node: NodeId| at(node).count.min(at(head).count * repeats.get(&node).unwrap_or(&1.0));
    let executions: Vec<(NodeId, f64)> = nodes.iter().map(|node| (node, within(node))).collect();
    let time: f64 = executions.iter().map(|&(node, count)| count * at(node).time).sum();
    Region { frontier, interior, ends_at: Vec::new(), except: None, executions, length: if holds > 0.0 { time / holds } else { 0.0 } }
}
