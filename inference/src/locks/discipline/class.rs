//! Where one guard is held: by a function itself, or by some of its callers.

use std::collections::BTreeSet;

use model::ids::{FunctionId, NodeId};

use super::holds::{Guard, Holds};
use crate::base::sets::Set;
use crate::calls::program_lock::ProgramLockId;
use crate::observed::code::Point;

/// One guard.
pub(super) struct Held<'a> {
    pub(super) holds: &'a Holds<'a>,
    guard: Guard,
    /// The classes that it is taken and released under.
    pub(super) locks: BTreeSet<ProgramLockId>,
    /// The functions that are called with it, at least sometimes.
    under: Set<FunctionId>,
    /// Their nodes that run after they have released their caller's hold.
    released: BTreeSet<Point>,
}

/// The outermost nodes that lead to some accesses without passing a critical section's border.
#[derive(Default)]
pub(super) struct Contexts {
    /// Their own function holds the lock.
    pub(super) holding: BTreeSet<Point>,
    /// No function does.
    pub(super) bare: BTreeSet<Point>,
}

impl<'a> Held<'a> {
    /// `calls` has the calls in each function, with their callees.
    pub(super) fn of(holds: &'a Holds<'a>, (guard, locks): (Guard, BTreeSet<ProgramLockId>), calls: &[Vec<(NodeId, FunctionId)>]) -> Self {
        let nesting = holds.nesting;
        let mut held = Self { holds, guard, locks, under: Set::default(), released: BTreeSet::new() };
        let of = |function: FunctionId| calls[function.index()].iter().map(move |&(node, callee)| ((function, node), callee));
        let mut work: Vec<_> = nesting.context.code.functions().flat_map(of).filter(|&(call, _)| held.holds(call)).collect();
        while let Some((call, callee)) = work.pop() {
            if nesting.context.execution.at(call).threaded && held.under.insert(callee) {
                held.released.extend(held.after_release(callee));
                work.extend(of(callee).filter(|(call, _)| !held.released.contains(call)));
            }
        }
        held
    }

    /// Whether a node's own function holds the lock there.
    fn holds(&self, point: Point) -> bool {
        self.holds.may_hold(self.guard, &self.locks, point)
    }

    /// Whether neither it nor any caller does.
    pub(super) fn is_bare(&self, point: Point) -> bool {
        !self.holds(point) && (!self.under.contains(point.0) || self.released.contains(&point))
    }

    /// Those of some accesses. What runs before the first thread is left out.
    pub(super) fn contexts(&self, accesses: impl Iterator<Item = Point>) -> Contexts {
        let (mut work, mut entered, mut found): (Vec<Point>, Set<FunctionId>, Contexts) =
            (accesses.collect(), Set::default(), Contexts::default());
        while let Some(point) = work.pop() {
            match () {
                () if !self.holds.nesting.context.execution.at(point).threaded => {}
                () if self.holds(point) => _ = found.holding.insert(point),
                () if self.is_bare(point) => _ = found.bare.insert(point),
                () if entered.insert(point.0) => work.extend(self.holds.nesting.known_callers(point.0)),
                () => {}
            }
        }
        found
    }

    fn after_release(&self, function: FunctionId) -> Vec<Point> {
        let (code, locks) = (&self.holds.nesting.context.code, self.holds.nesting.locks);
        if locks.summaries[function.index()].releases.is_empty() {
            return Vec::new();
        }
        let is_release = |&point: &Point| {
            !self.holds.is_locked(point) && locks.summaries[function.index()].releases.iter().any(|&lock| self.holds.releases(lock, point))
        };
        let (mut work, mut seen): (Vec<Point>, Set<NodeId>) = (code.points(function).filter(is_release).collect(), Set::default());
        while let Some((_, node)) = work.pop() {
            let next = code.flow(function).successors(node).iter().map(|&next| (function, next));
            work.extend(next.filter(|&next| !self.holds.is_locked(next) && seen.insert(next.1)));
        }
        seen.iter().map(|node| (function, node)).collect()
    }
}
