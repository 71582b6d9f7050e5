//! What each function has locked at each of its nodes.
//!
//! Paths are not told apart, so a function in which a `trylock` can fail seems to return with the lock. Here only a function that never
//! releases a lock takes it for its caller.

use std::collections::BTreeSet;

use model::ids::{FunctionId, NodeId};
use model::pair::Mode;

use crate::base::sets::Set;
use crate::calls::program_lock::{LockStep, ProgramLockId};
use crate::locks::nesting::Nesting;
use crate::observed::code::Point;

pub(crate) struct Holds<'a> {
    pub(super) nesting: &'a Nesting<'a>,
    /// The functions that take a lock for their callers.
    takers: BTreeSet<(FunctionId, ProgramLockId)>,
}

impl<'a> Holds<'a> {
    pub(crate) fn of(nesting: &'a Nesting<'a>) -> Self {
        let (code, mut holds) = (&nesting.context.code, Self { nesting, takers: BTreeSet::new() });
        // Callees come first.
        for &function in code.calls.components().iter().flatten() {
            for &lock in nesting.locks.summaries[function.index()].leaves.keys() {
                let any = |test: &dyn Fn(Point) -> bool| code.points(function).any(test);
                if any(&|point| holds.acquires(lock, point)) && !any(&|point| holds.releases(lock, point)) {
                    holds.takers.insert((function, lock));
                }
            }
        }
        holds
    }

    /// The exclusive holds on arrival at a node, each with the node that took it.
    pub(super) fn at(&self, (function, node): Point) -> impl Iterator<Item = (ProgramLockId, NodeId)> {
        let held = self.nesting.locks.arriving[function.index()].get(&node).into_iter().flatten().filter(|(_, mode)| **mode == Mode::X);
        held.map(|(&hold, _)| hold).filter(move |&(lock, since)| self.leaves(lock, (function, since)))
    }

    /// Whether a node takes the lock, or is a call that got it held and has only released it for a while.
    fn leaves(&self, lock: ProgramLockId, (function, node): Point) -> bool {
        let (flow, arriving) = (self.nesting.context.code.flow(function), &self.nesting.locks.arriving[function.index()]);
        let (mut work, mut seen) = (vec![node], Set::<NodeId>::default());
        while let Some(node) = work.pop() {
            if self.acquires(lock, (function, node)) {
                return true;
            }
            let earlier = arriving.get(&node).into_iter().flat_map(|held| held.keys()).filter(|&&(own, _)| own == lock);
            work.extend(earlier.map(|&(_, since)| since).filter(|&since| flow.rank(since) < flow.rank(node) && seen.insert(since)));
        }
        false
    }

    pub(super) fn has(&self, lock: ProgramLockId, point: Point) -> bool {
        self.at(point).any(|(own, _)| own == lock)
    }

    /// The classes that are taken closest to some accesses: last before one of them, and the fewest calls above it.
    pub(super) fn closest(&self, accesses: impl Iterator<Item = Point>) -> BTreeSet<ProgramLockId> {
        let (context, mut level, mut entered) = (self.nesting.context, Vec::from_iter(accesses), Set::<FunctionId>::default());
        loop {
            level.retain(|&point| context.execution.at(point).threaded);
            let last = |&point: &Point| self.at(point).max_by_key(|&(_, since)| context.code.flow(point.0).rank(since));
            let found: BTreeSet<ProgramLockId> = level.iter().filter_map(last).map(|(lock, _)| lock).collect();
            if !found.is_empty() || level.is_empty() {
                return found;
            }
            level = level.iter().filter(|point| entered.insert(point.0)).flat_map(|point| self.nesting.known_callers(point.0)).collect();
        }
    }

    /// Whether a node unlocks, itself or in a callee that returns without the lock.
    pub(super) fn releases(&self, lock: ProgramLockId, (function, node): Point) -> bool {
        let (locks, callees) = (self.nesting.locks, self.nesting.context.code.calls.from_node(function, node));
        match (locks.steps[function.index()].get(&node), callees) {
            (Some(steps), _) => steps.contains(&LockStep::Drop(lock)),
            (None, [callee]) => {
                let summary = &locks.summaries[callee.index()];
                summary.releases.contains(&lock) && !summary.leaves.contains_key(&lock)
            }
            _ => false,
        }
    }

    pub(super) fn acquires(&self, lock: ProgramLockId, (function, node): Point) -> bool {
        match self.nesting.locks.steps[function.index()].get(&node) {
            Some(steps) => steps.iter().any(|step| matches!(step, LockStep::Take(own, _) | LockStep::Try(own, _) if *own == lock)),
            None => self.nesting.context.code.calls.from_node(function, node).iter().any(|&callee| self.takers.contains(&(callee, lock))),
        }
    }
}
