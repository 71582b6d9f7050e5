//! The calls through which locks nest, as far as the order of one class of locks takes them into account.

use std::collections::BTreeSet;

use model::ids::{FunctionId, NodeId};
use predictor::ordered::Gather;

use crate::context::Context;
use crate::held::holds::Holds;
use crate::observed::code::{Point, climb};
use crate::observed::spans::{Does, locking};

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
    pub(crate) holds: &'a Holds<'a>,
    paths: Paths,
    /// Nodes that may take a lock of the program, themselves or in a call. The runs tell that for the executed paths.
    mutexes: BTreeSet<Point>,
}

/// What takes one. A condition wait takes its mutex again.
const TAKES_MUTEX: Does = Does::LOCK.union(Does::CONDITION);

impl<'a> Nesting<'a> {
    pub(crate) fn of(holds: &'a Holds<'a>, paths: Paths) -> Self {
        let (code, mut nesting) = (&holds.context.code, Self { context: holds.context, holds, paths, mutexes: BTreeSet::new() });
        if paths != Paths::Executed {
            let takes_mutex =
                |&point: &Point| code.call(point).is_some_and(|call| call.sync.is_some() && locking(call).intersects(TAKES_MUTEX));
            nesting.mutexes = nesting.with_callers(code.calls.functions().flat_map(|function| code.points(function)).filter(takes_mutex));
        }
        nesting
    }

    /// Whether a node takes a lock of the program, itself or in a call.
    pub(crate) fn may_lock(&self, point: Point) -> bool {
        if self.paths == Paths::Executed { self.context.spans.has(point, TAKES_MUTEX) } else { self.mutexes.contains(&point) }
    }

    /// The calls of a function that count.
    fn callers(&self, function: FunctionId) -> impl Iterator<Item = Point> {
        let Context { code, execution, .. } = self.context;
        let has_more = match self.paths {
            Paths::Possible => true,
            Paths::Executed => !code.is_library(function) && !execution.at((function, NodeId(0))).ran,
            Paths::Named => !code.is_library(function),
        };
        let counts = move |call: &&Point| self.paths == Paths::Possible || (code.callee(**call).is_some() && !code.is_library(call.0));
        execution.callers(function).iter().chain(if has_more { code.callers(function) } else { &[] }.iter().filter(counts)).copied()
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

    /// These nodes and the calls that lead to them.
    pub(crate) fn with_callers(&self, points: impl Iterator<Item = Point>) -> BTreeSet<Point> {
        climb(points, |function| self.callers(function), |_| true)
    }

    /// Where a thread may have to wait for a lock that these nodes take: before some of them, and within some calls.
    pub(crate) fn acquisitions(&self, acquirers: impl Iterator<Item = Point>, held: &BTreeSet<Point>) -> [BTreeSet<Point>; 2] {
        let counts = |point: &Point| !held.contains(point) && (self.paths == Paths::Possible || self.context.execution.at(*point).ran);
        let before: BTreeSet<Point> = acquirers.filter(counts).gather();
        let within = &climb(before.clone(), |function| self.callers(function).filter(counts), |_| true) - &before;
        [before, within]
    }
}
