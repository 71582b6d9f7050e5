//! What each function has locked at each of its nodes.
//!
//! Paths are not told apart, so a function in which a `trylock` can fail seems to return with the lock. Here only a function that never
//! releases a lock takes it for its caller.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::ids::{FunctionId, NodeId};
use model::pair::Mode;

use crate::base::sets::Set;
use crate::calls::program_lock::{LockStep, ProgramLockId};
use crate::locks::mutexes::{field, lock_pointer, within};
use crate::locks::nesting::Nesting;
use crate::observed::code::Point;

/// The locks that may guard the same data: those in one field, or else those of one class. A class may span the fields of several
/// types if one wrapper locks them all.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Guard(usize);

pub(crate) struct Holds<'a> {
    pub(super) nesting: &'a Nesting<'a>,
    /// The functions that take a lock for their callers.
    takers: BTreeSet<(FunctionId, ProgramLockId)>,
    /// That of each acquisition.
    guards: BTreeMap<(ProgramLockId, Point), Guard>,
}

impl<'a> Holds<'a> {
    pub(crate) fn of(nesting: &'a Nesting<'a>) -> Self {
        let (code, mut holds) = (&nesting.context.code, Self { nesting, takers: BTreeSet::new(), guards: BTreeMap::new() });
        // Callees come first.
        for &function in code.calls.components().iter().flatten() {
            for &lock in nesting.locks.summaries[function.index()].leaves.keys() {
                let any = |test: &dyn Fn(Point) -> bool| code.points(function).any(test);
                if any(&|point| holds.acquires(lock, point)) && !any(&|point| holds.releases(lock, point)) {
                    holds.takers.insert((function, lock));
                }
            }
        }
        holds.guards = holds.name_guards();
        holds
    }

    /// A function that accesses no field of its object names none. It then locks the field at that offset which others in its module
    /// lock. If there is none while its class has fields, the acquisition has no guard, and may be of any.
    fn name_guards(&self) -> BTreeMap<(ProgramLockId, Point), Guard> {
        let (context, mut fields) = (self.nesting.context, BTreeMap::new());
        for function in context.code.functions() {
            let taken: BTreeSet<_> = self.nesting.locks.arriving[function.index()].values().flat_map(|held| held.keys().copied()).collect();
            let calls = taken.into_iter().map(|(lock, since)| (lock, (function, since))).filter(|&(lock, call)| self.acquires(lock, call));
            fields.extend(calls.map(|(lock, call)| ((lock, call), field(self.nesting, lock, call))));
        }
        let (function, mut numbers) = (|call: Point| context.code.program.function(call.0), BTreeMap::new());
        let name = |(&(lock, call), own): (&(ProgramLockId, Point), &Option<Address>)| {
            let named =
                || fields.iter().filter(move |((other, _), _)| *other == lock).filter_map(|((_, at), name)| Some((*at, name.as_ref()?)));
            let offset = || Some(within(&function(call).pointers, lock_pointer(context, call)?)?.1);
            let is_alike = |(at, name): &(Point, &Address)| {
                function(*at).module == function(call).module
                    && matches!(name, Address::Field { offset: own, .. } if Some(*own) == offset())
            };
            let key = own.clone().or_else(|| named().find(is_alike).map(|(_, name)| name.clone())).ok_or(lock);
            let next = Guard(numbers.len());
            (key.is_ok() || named().next().is_none()).then(|| ((lock, call), *numbers.entry(key).or_insert(next)))
        };
        fields.iter().filter_map(name).collect()
    }

    /// Whether a function holds a guard at a node, or a lock of one of its `classes` that may be it.
    pub(super) fn may_hold(&self, guard: Guard, classes: &BTreeSet<ProgramLockId>, point: Point) -> bool {
        self.at(point).any(|(lock, since)| self.guards.get(&(lock, (point.0, since))).map_or(classes.contains(&lock), |&own| own == guard))
    }

    /// The exclusive holds on arrival at a node, each with the node that took it.
    fn at(&self, (function, node): Point) -> impl Iterator<Item = (ProgramLockId, NodeId)> {
        let held = self.nesting.locks.arriving[function.index()].get(&node).into_iter().flatten().filter(|(_, mode)| **mode == Mode::X);
        held.filter_map(move |(&(lock, since), _)| Some((lock, self.origin(lock, (function, since))?)))
    }

    /// The same by their guards.
    fn guards_at(&self, point: Point) -> impl Iterator<Item = (Guard, NodeId)> {
        self.at(point).filter_map(move |(lock, since)| Some((*self.guards.get(&(lock, (point.0, since)))?, since)))
    }

    /// Each guard, with the classes that it is taken under.
    pub(super) fn guards(&self) -> BTreeMap<Guard, BTreeSet<ProgramLockId>> {
        let mut all = BTreeMap::<_, BTreeSet<_>>::new();
        self.guards.iter().for_each(|(&(lock, _), &guard)| _ = all.entry(guard).or_default().insert(lock));
        all
    }

    /// The node that took a lock which is held since some node. That may be a call which has only released it for a while.
    fn origin(&self, lock: ProgramLockId, (function, node): Point) -> Option<NodeId> {
        let (flow, arriving) = (self.nesting.context.code.flow(function), &self.nesting.locks.arriving[function.index()]);
        let (mut work, mut seen) = (vec![node], Set::<NodeId>::default());
        while let Some(node) = work.pop() {
            if self.acquires(lock, (function, node)) {
                return Some(node);
            }
            let earlier = arriving.get(&node).into_iter().flat_map(|held| held.keys()).filter(|&&(own, _)| own == lock);
            work.extend(earlier.map(|&(_, since)| since).filter(|&since| flow.rank(since) < flow.rank(node) && seen.insert(since)));
        }
        None
    }

    /// Whether a node's function holds any lock there.
    pub(super) fn is_locked(&self, point: Point) -> bool {
        self.at(point).next().is_some()
    }

    pub(super) fn has(&self, lock: ProgramLockId, point: Point) -> bool {
        self.at(point).any(|(own, _)| own == lock)
    }

    /// The guards that are taken closest to some accesses: last before one of them, and the fewest calls above it.
    pub(super) fn closest(&self, accesses: impl Iterator<Item = Point>) -> BTreeSet<Guard> {
        let (context, mut level, mut entered) = (self.nesting.context, Vec::from_iter(accesses), Set::<FunctionId>::default());
        loop {
            level.retain(|&point| context.execution.at(point).threaded);
            let last = |&point: &Point| self.guards_at(point).max_by_key(|&(_, since)| context.code.flow(point.0).rank(since));
            let found: BTreeSet<Guard> = level.iter().filter_map(last).map(|(lock, _)| lock).collect();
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
