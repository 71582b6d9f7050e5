//! The facts that determine how locks nest: the reverse call graph, and the program's critical sections.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use model::external::SyncOp;
use model::ids::{FunctionId, NodeId};
use model::program::Call;
use predictor::ordered::Gather;

use crate::base::sets::Set;
use crate::calls::program_lock::ProgramLocks;
use crate::context::Context;
use crate::observed::code::{Point, climb};
use crate::regions::loops::Loops;

/// Which calls the order takes into account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Paths {
    /// All that the code allows, as a certificate needs.
    Possible,
    /// Those that the profile saw, and direct calls of functions that never ran. All possible ones would make one lock of most.
    Executed,
    /// Those that the profile saw, and all direct calls in the user's code. The locks of the discipline are for code that no test runs in threads.
    Named,
}

/// The call graph, backwards, and the program's own locks.
pub(crate) struct Nesting<'a> {
    pub(crate) context: &'a Context<'a>,
    locks: &'a ProgramLocks,
    pub(crate) loops: &'a Loops,
    paths: Paths,
    /// Nodes that take a lock of the program, themselves or in a call.
    pub(crate) mutexes: BTreeSet<Point>,
    callers: Vec<Vec<Point>>,
    known_callers: Vec<OnceCell<Vec<Point>>>,
    sections: Vec<OnceCell<Sections>>,
}

/// By the node at which a critical section begins: the nodes in it.
pub(crate) type Sections = BTreeMap<NodeId, Set<NodeId>>;

impl<'a> Nesting<'a> {
    pub(crate) fn of(context: &'a Context<'a>, locks: &'a ProgramLocks, loops: &'a Loops, paths: Paths) -> Self {
        let code = &context.code;
        let locks_mutex = |call: &Call| matches!(call.sync, Some((SyncOp::Lock | SyncOp::ReadLock | SyncOp::Wait, _)));
        let callers = code.calls.functions().map(|function| context.execution.callers(function).to_vec()).collect();
        let sections = code.calls.functions().map(|_| OnceCell::new()).collect();
        let (known_callers, mutexes) = (code.calls.functions().map(|_| OnceCell::new()).collect(), context.executed_calls(locks_mutex));
        let mut nesting = Self { context, locks, loops, paths, mutexes, callers, known_callers, sections };
        for function in code.calls.functions() {
            for (node, callees) in code.calls.of_function(function) {
                let is_direct = code.callee((function, node)).is_some() && !code.is_library(function);
                let is_unrun = |callee: FunctionId| !code.is_library(callee) && !context.execution.at((callee, NodeId(0))).ran;
                let counted = callees.iter().filter(|&&callee| match paths {
                    Paths::Possible => true,
                    Paths::Executed => is_direct && is_unrun(callee),
                    Paths::Named => is_direct && !code.is_library(callee),
                });
                counted.for_each(|callee| nesting.callers[callee.index()].push((function, node)));
            }
        }
        if paths != Paths::Executed {
            let all = code.calls.functions().flat_map(|function| code.points(function));
            nesting.mutexes = nesting.with_callers(all.filter(|&point| code.call(point).is_some_and(locks_mutex)));
        }
        nesting
    }

    /// The critical sections of a function that a lock can be hoisted above. One that begins at a call which merely may return with a mutex
    /// ends with the iteration of a loop: such a path is nearly always infeasible, and a hoist would cover the whole loop.
    pub(crate) fn sections(&self, function: FunctionId) -> &Sections {
        let code = &self.context.code;
        self.sections[function.index()].get_or_init(|| {
            let mut all = Sections::new();
            for (&node, held) in &self.locks.arriving[function.index()] {
                held.keys().for_each(|&(_, head)| _ = all.entry(head).or_default().insert(node));
            }
            for (&head, held) in &mut all {
                let is_doubtful = code.call((function, head)).is_some_and(|call| call.sync.is_none());
                let iterates = |node: NodeId| is_doubtful && code.loops(function).get(&node).is_some_and(|body| body.contains(head));
                *held = self.coverable((function, head), |node| held.contains(node) && !iterates(node));
            }
            all
        })
    }

    /// The part of a critical section that an injected lock may cover too. It ends before any wait that the runtime does not see.
    pub(crate) fn coverable(&self, (function, head): Point, is_within: impl Fn(NodeId) -> bool) -> Set<NodeId> {
        let waits = |node| self.loops.waits_unseen_after(self.context, head, (function, node));
        self.context.code.flow(function).after(head, |node| is_within(node) && !waits(node))
    }

    /// Takes these critical sections in place of all that the program's locks may have.
    pub(crate) fn with_sections(self, of: impl Fn(FunctionId) -> Sections) -> Self {
        Self { sections: self.context.code.calls.functions().map(|function| of(function).into()).collect(), ..self }
    }

    /// Whether other threads count as running beside a node.
    pub(crate) fn has_rivals(&self, point: Point) -> bool {
        let execution = &self.context.execution;
        match self.paths {
            Paths::Executed => execution.at(point).threaded,
            Paths::Possible => execution.at(point).threaded || execution.is_overlapped,
            Paths::Named => execution.may_have_rivals(point),
        }
    }

    /// The calls of a function that ran, and those in the user's code that name it.
    pub(crate) fn known_callers(&self, function: FunctionId) -> impl Iterator<Item = Point> {
        let (code, ran) = (&self.context.code, self.context.execution.callers(function));
        let is_named = move |call: Point| code.callee(call).is_some_and(|name| code.calls.is_defined(name));
        let is_direct = move |call: &Point| is_named(*call) && !code.is_library(call.0) && !ran.contains(call);
        let all = || ran.iter().copied().chain(self.callers[function.index()].iter().copied().filter(is_direct)).collect();
        self.known_callers[function.index()].get_or_init(all).iter().copied()
    }

    /// These nodes and the calls that lead to them.
    pub(crate) fn with_callers(&self, points: impl Iterator<Item = Point>) -> BTreeSet<Point> {
        climb(points, |function| self.callers[function.index()].iter().copied(), |_| true)
    }

    /// Where a thread may have to wait for a lock that these nodes take: before some of them, and within some calls.
    pub(crate) fn acquisitions(&self, acquirers: impl Iterator<Item = Point>, held: &BTreeSet<Point>) -> [BTreeSet<Point>; 2] {
        let counts = |point: &Point| !held.contains(point) && (self.paths == Paths::Possible || self.context.execution.at(*point).ran);
        let before: BTreeSet<Point> = acquirers.filter(counts).gather();
        let within = &climb(before.clone(), |function| self.callers[function.index()].iter().copied().filter(counts), |_| true) - &before;
        [before, within]
    }

    /// Whether a node is covered, or else a call on each chain of known calls that leads to it.
    pub(crate) fn is_within(&self, point: Point, is_covered: impl Fn(Point) -> bool) -> bool {
        let mut is_within = true;
        Set::closure((!is_covered(point)).then_some(point.0), |function| {
            is_within &= self.known_callers(function).next().is_some();
            Vec::from_iter(self.known_callers(function).filter(|&call| is_within && !is_covered(call)).map(|call| call.0))
        });
        is_within
    }
}
