//! The calls that lead to some accesses. They end at the border of the code that may get locks, and at a thread's own loop.

use std::collections::BTreeSet;

use model::ids::{FunctionId, NodeId};
use model::program::NodeKind;
use predictor::ordered::Gather;

use crate::base::sets::Set;
use crate::context::Context;
use crate::held::holds::Holds;
use crate::observed::code::Point;
use crate::uses::users::{Accesses, Users};

/// A stack: the nodes that each frame may mean, the innermost first.
pub(crate) type Frames = Vec<Vec<Point>>;

/// Which calls of a function count.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Callers {
    /// An access through an unnamed pointer may be to any data, so only its callers that ran have to do with this.
    Ran,
    All,
}

pub(crate) struct Scope<'a> {
    pub(crate) context: &'a Context<'a>,
    pub(crate) holds: &'a Holds<'a>,
    /// The functions that may get locks.
    pub(crate) open: Set<FunctionId>,
    /// Those that a thread enters once, and in whose loop it uses shared data. A lock around one would run the threads one after another.
    pub(crate) workers: Set<FunctionId>,
}

impl<'a> Scope<'a> {
    pub(crate) fn new(context: &'a Context<'a>, holds: &'a Holds<'a>, open: Set<FunctionId>) -> Self {
        let leading = context.execution.with_callers(context.shared.conflicting().map(|(site, _)| site.point));
        let looping: Set<FunctionId> = leading.into_iter().filter(|&point| is_in_loop(context, point)).map(|point| point.0).collect();
        let workers = looping.iter().filter(|&function| is_entered_once(context, function, &mut Set::default())).collect();
        Self { context, holds, open, workers }
    }

    pub(crate) fn callers(&self, function: FunctionId) -> impl Iterator<Item = Point> {
        self.holds.context.known_callers(function).filter(move |call| !self.workers.contains(function) && self.open.contains(call.0))
    }

    /// The nodes that have taken the mutexes which a node's own function holds there.
    pub(crate) fn acquired(&self, point: Point) -> Vec<Point> {
        self.holds.at(point).map(|&(since, _)| (point.0, since)).filter(|&since| self.context.code.node(since).site.is_some()).collect()
    }

    /// Whether code that gets no locks has called it.
    pub(crate) fn is_entry(&self, function: FunctionId) -> bool {
        let execution = &self.context.execution;
        execution.is_called_from_outside(function) || execution.callers(function).iter().any(|call| !self.open.contains(call.0))
    }

    /// Adds some accesses with their calls. Code that only unwinds or aborts is left out, unless it ran.
    pub(crate) fn add(&self, leading: &mut Users, accesses: impl Iterator<Item = (Point, bool)>, callers: Callers) {
        let ran = |point: Point| self.context.execution.at(point).ran;
        let counts = |point: Point| ran(point) || (callers == Callers::All && self.context.code.may_return(point));
        let (mut pending, mut entered) = (Vec::from_iter(accesses), BTreeSet::new());
        while let Some((point @ (function, _), writes)) = pending.pop() {
            if self.open.contains(function) && counts(point) {
                leading.add(point, writes);
                if entered.insert((function, writes)) {
                    pending.extend(self.callers(function).map(|call| (call, writes)));
                }
            }
        }
    }

    /// Whether one call of a function can pass two of its nodes, or one twice. Another thread can then come between them.
    pub(crate) fn has_pair(&self, function: FunctionId, points: &Accesses) -> bool {
        let later = |point: &Point| self.context.code.flow(function).after(point.1, |_| true);
        match points.len() {
            1 => !self.workers.contains(function) && points.keys().any(|&point| is_in_loop(self.context, point)),
            _ => points.keys().map(later).any(|later| points.keys().any(|point| later.contains(point.1))),
        }
    }

    /// The accesses and calls with which a function can begin and end.
    pub(crate) fn ends(&self, function: FunctionId) -> BTreeSet<Point> {
        let (code, flow) = (&self.context.code, self.context.code.flow(function));
        let has_site = |node: NodeId| code.node((function, node)).site.is_some();
        let nearest = |mut pending: Vec<NodeId>, next: &dyn Fn(NodeId) -> Vec<NodeId>| {
            let mut seen = Set::<NodeId>::default();
            while let Some(node) = pending.pop() {
                pending.extend(next(node).into_iter().filter(|&other| seen.insert(other) && !has_site(other)));
            }
            seen
        };
        let returns = flow.nodes().filter(|&node| code.node((function, node)).kind == NodeKind::Return).collect();
        let (first, last) =
            (nearest(vec![NodeId(0)], &|at| flow.successors(at).to_vec()), nearest(returns, &|at| flow.predecessors(at).to_vec()));
        first.iter().chain(last.iter()).filter(|&node| has_site(node)).map(|node| (function, node)).gather()
    }
}

fn is_in_loop(context: &Context<'_>, (function, node): Point) -> bool {
    context.code.loop_around(function, node, node).is_some()
}

/// Whether a thread begins in it, or gets there from its beginning through no loop. A library does not see its host's loops.
fn is_entered_once(context: &Context<'_>, function: FunctionId, active: &mut Set<FunctionId>) -> bool {
    let execution = &context.execution;
    let is_of_host = execution.is_open() && execution.is_called_from_outside(function);
    let mut calls = execution.callers(function).iter();
    !is_of_host && (!active.insert(function) || calls.all(|&call| !is_in_loop(context, call) && is_entered_once(context, call.0, active)))
}
