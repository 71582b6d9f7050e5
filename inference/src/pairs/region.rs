//! Computes a pair's *region*, the code that its lock covers: all paths from the first access (head) to the second (tail) that neither wait
//! nor continue into the next unit of work, such as the next iteration of a worker's loop.
//!
//! A call that only might wait does not exclude a path: the runtime releases the lock if it does wait.

use std::collections::BTreeMap;

use model::external::{self, Attribute};
use model::ids::{FunctionId, NodeId};

use super::candidate::{Refusal, Region};
use super::loops::{Loops, iterations};
use crate::base::sets::Set;
use crate::calls::summary::waits;
use crate::context::Context;
use crate::observed::code::Point;
use crate::observed::totals::Frontier;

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

impl Loops {
    /// Whether a node waits as a rule.
    pub(crate) fn waits(&self, context: &Context<'_>, point: Point) -> bool {
        let is_wait = context.code.call(point).and_then(waits).is_some_and(|name| !external::has(&name, Attribute::OftenReady));
        is_wait || self.waits_unseen(context, point) || context.execution.at(point).waits >= 0.5
    }

    /// Whether a node waits without the runtime's knowledge. A lock would stay held, so it cannot even be an end of a region.
    pub(crate) fn waits_unseen(&self, context: &Context<'_>, point: Point) -> bool {
        self.spins.contains(&point) || context.foreign_waits.contains(&point)
    }

    /// Whether such a wait lies within a hold that begins at `head`. A loop that polls around `head` ends the hold in each turn.
    pub(crate) fn waits_unseen_after(&self, context: &Context<'_>, head: NodeId, point @ (function, node): Point) -> bool {
        let spins = |&callee: &FunctionId| self.spins.range((callee, NodeId(0))..).next().is_some_and(|spin| spin.0 == callee);
        let waits_in_callee = || context.foreign_waits.contains(&point) || context.execution.at(point).callees.keys().any(spins);
        let polls = || context.code.loop_around(function, node, node).is_some_and(|(_, body)| body.contains(head));
        self.waits_unseen(context, point) && (!polls() || waits_in_callee())
    }

    /// The region of a pair.
    pub(crate) fn region(&self, context: &Context<'_>, frontier: Frontier, span: Span) -> Result<Region, Refusal> {
        let Frontier { function, head, tail } = frontier;
        let (flow, loops) = (context.code.flow(function), context.code.loops(function));
        let all = flow.between(head, tail, &Set::default()).ok_or(Refusal::SpansIterations)?;
        if [head, tail].iter().any(|&end| self.waits_unseen(context, (function, end))) {
            return Err(Refusal::Waits);
        }
        let own = context.code.loop_around(function, head, tail).filter(|_| span == Span::OwnLoop).map(|(header, _)| header);
        let leaves_unit = |node: NodeId| match loops.get(&node) {
            Some(body) if body.contains(head) && !body.contains(tail) && span == Span::FromLoop => self.work.contains(&(function, node)),
            Some(body) if body.contains(head) => !self.walks.contains_key(&(function, node)),
            Some(body) if body.contains(tail) => false,
            _ => !matches!(span, Span::OverLoops | Span::FromLoop) && self.work.contains(&(function, node)),
        };
        let mut barred: Set<NodeId> = all.iter().chain([head, tail]).filter(|&node| Some(node) != own && leaves_unit(node)).collect();
        let within = flow.between(head, tail, &barred).filter(|_| !barred.contains(head) && !barred.contains(tail));
        // Only a gate lock begins at a semaphore, and it keeps the others in its region free.
        let is_gated =
            |node: NodeId| [head, node].iter().all(|&at| context.code.call((function, at)).and_then(waits).as_deref() == Some("sem_wait"));
        let waiting: Vec<NodeId> = within
            .ok_or(Refusal::SpansIterations)?
            .iter()
            .filter(|&node| self.waits(context, (function, node)) && !is_gated(node))
            .collect();
        barred.extend(waiting.iter().copied());
        let interior = flow.between(head, tail, &barred).ok_or(Refusal::Waits)?;
        let next = interior.iter().chain([head]).flat_map(|node| flow.successors(node)).copied();
        let ends_at: Set<NodeId> = next.filter(|&node| all.contains(node) && !interior.contains(node)).collect();
        Ok(Region { ends_at: ends_at.iter().collect(), except: waiting.first().copied(), ..measured(context, frontier, interior) })
    }
}

/// The region of one node.
pub(crate) fn single(context: &Context<'_>, (function, node): Point) -> Region {
    let ends_at = context.code.flow(function).successors(node).to_vec();
    Region { ends_at, ..measured(context, Frontier { function, head: node, tail: node }, Set::default()) }
}

/// A region with its executions and length. Outside inner loops no node runs in it more often than its head.
pub(crate) fn measured(context: &Context<'_>, frontier: Frontier, interior: Set<NodeId>) -> Region {
    let Frontier { function, head, tail } = frontier;
    let at = |node: NodeId| context.execution.at((function, node));
    let (mut repeats, mut holds): (BTreeMap<NodeId, f64>, f64) = (BTreeMap::new(), at(head).count);
    for (&header, body) in context.code.loops(function).iter().filter(|(header, _)| interior.contains(**header)) {
        let is_closed = context
            .code
            .flow(function)
            .predecessors(header)
            .iter()
            .any(|&from| body.contains(from) && (interior.contains(from) || from == head));
        if is_closed && !body.contains(head) {
            let iterations = iterations(context, function, header);
            body.iter().filter(|&node| node != tail).for_each(|node| *repeats.entry(node).or_insert(1.0) *= iterations);
        } else if is_closed && context.code.flow(function).rank(tail) <= context.code.flow(function).rank(head) {
            holds /= iterations(context, function, header);
        }
    }
    let nodes: Set<NodeId> = interior.iter().chain([head, tail]).filter(|&node| at(node).count > 0.0).collect();
    let within = |node: NodeId| at(node).count.min(at(head).count * repeats.get(&node).unwrap_or(&1.0));
    let executions: Vec<(NodeId, f64)> = nodes.iter().map(|node| (node, within(node))).collect();
    let time: f64 = executions.iter().map(|&(node, count)| count * at(node).time).sum();
    Region { frontier, interior, ends_at: Vec::new(), except: None, executions, length: if holds > 0.0 { time / holds } else { 0.0 } }
}
