//! Finds where one of the program's mutexes (a *guard*) is held, either by a function itself or by some of its callers.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use model::address::Address;
use model::ids::FunctionId;
use predictor::ordered::Gather;

use super::classes::{Class, MutexId};
use super::holds::{Holds, callees};
use super::locking::Operation;
use super::paths::{Path, owner};
use crate::base::memo::Memo;
use crate::base::sets::Set;
use crate::observed::code::Point;

/// One guard.
pub(crate) struct Held<'a> {
    pub(crate) holds: &'a Holds<'a>,
    pub(crate) id: MutexId,
    pub(crate) guard: &'a Address,
    /// The functions that are called with it, at least sometimes, and do not unlock their caller's hold.
    under: Set<FunctionId>,
    /// By function, for `set_up`: whether it builds an object that has this guard.
    pub(super) builds: Memo<FunctionId, bool>,
    /// The contexts that were asked for. Each suspect asks for those of the same data.
    known: Memo<Vec<Point>, Arc<Contexts>>,
}

/// The outermost nodes that lead to some accesses without passing a critical section's border.
#[derive(Default)]
pub(crate) struct Contexts {
    /// Their own function holds the lock.
    pub(crate) holding: BTreeSet<Point>,
    /// No function does, or their own has chosen another lock or builds an object.
    pub(crate) bare: BTreeSet<Point>,
    /// Nodes on the way to those, innermost first, in functions that another linked file has called too.
    pub(crate) exposed: Vec<Point>,
}

impl<'a> Held<'a> {
    pub(crate) fn of(holds: &'a Holds<'a>, id: MutexId) -> Self {
        let (execution, Class { name: guard, held_at, .. }) = (&holds.context.execution, holds.classes.get(id));
        // Only a run can show that a function locks a mutex again, or another of its name, which its caller holds.
        let is_own_matter = |call: Point, callee: FunctionId| {
            let locks = || holds.operations(callee, guard).any(|(_, operation)| operation == Operation::Lock);
            holds.inherits(callee, guard) || (!execution.at(call).ran && locks())
        };
        let passes = |call, callee| execution.may_have_rivals(call) && !is_own_matter(call, callee);
        let under = holds.called_under(held_at.iter().copied(), passes);
        Self { holds, id, guard, under, builds: Memo::default(), known: Memo::default() }
    }

    /// Whether a node's own function holds it there.
    pub(crate) fn has(&self, point: Point) -> bool {
        self.holds.has(self.id, point)
    }

    /// The nodes of the user's code at which that is so.
    pub(crate) fn points(&self) -> impl Iterator<Item = Point> {
        self.holds.classes.get(self.id).held_at.iter().copied()
    }

    /// Whether a function locks or unlocks it anywhere.
    pub(crate) fn is_locked_by(&self, function: FunctionId) -> bool {
        self.holds.operations(function, self.guard).any(|(_, operation)| operation != Operation::Manage)
    }

    /// Whether a node calls a function that locks it.
    pub(crate) fn is_locked_at(&self, call: Point) -> bool {
        callees(self.holds.context, call).into_iter().any(|callee| self.is_locked_by(callee))
    }

    /// Whether a function builds or destroys an object that may have it.
    pub(crate) fn is_built_by(&self, function: FunctionId) -> bool {
        let has_it = |records: &BTreeSet<&str>| records.is_empty() || owner(self.guard).is_none_or(|record| records.contains(record));
        !self.holds.is_global(self.guard) && self.holds.builders.get(&function).is_some_and(has_it)
    }

    /// The addresses by which a user of a record's fields, or of a global, may take it: its name, and the pointers that its holders follow from there.
    pub(crate) fn routes(&self, record: Option<&str>) -> Vec<Address> {
        let is_near = |&route: &&Address| route == self.guard || (owner(route) == record && owner(self.guard) != record);
        self.holds.routes(self.id).iter().filter(is_near).cloned().collect()
    }

    /// Whether neither a node's function nor any caller holds it.
    pub(crate) fn is_bare(&self, point: Point) -> bool {
        !self.has(point) && !self.under.contains(point.0)
    }

    /// Whether a node's function has locked another mutex after it.
    pub(crate) fn is_outer(&self, point: Point) -> bool {
        let last = self.holds.at(point).max_by_key(|(since, _)| self.holds.context.code.flow(point.0).rank(*since));
        last.is_some_and(|(_, mutex)| mutex.name.as_ref() != Some(self.guard))
    }

    /// The calls through a pointer that hold it and are given the object which has it. They may use any field, in another linked file too.
    pub(crate) fn virtual_calls(&self) -> BTreeSet<Point> {
        let code = &self.holds.context.code;
        let is_given = |point: Point, mutex: &Path| {
            let paths = &self.holds.paths[point.0.index()];
            let first = paths.arguments(code.node(point).site).first().copied().flatten();
            mutex.offsets.len() == 1 && first.is_some_and(|object| paths.path(object).is(&Path { offsets: vec![0], ..mutex.clone() }))
        };
        let has_object =
            |&point: &Point| self.holds.at(point).any(|(_, mutex)| mutex.name.as_ref() == Some(self.guard) && is_given(point, mutex));
        self.points().filter(|&point| code.is_callback(point)).filter(has_object).gather()
    }

    /// Those of some accesses. What runs before the first thread is left out.
    pub(crate) fn contexts(&self, accesses: impl Iterator<Item = Point>) -> Arc<Contexts> {
        self.known.get(accesses.collect(), |accesses| Arc::new(self.climb(accesses)))
    }

    /// Whether the lock is decided at a node that lacks it, and not by the callers of its function.
    pub(crate) fn is_outermost(&self, point: Point) -> bool {
        self.is_bare(point) || self.holds.is_locked(point) || self.is_built_by(point.0)
    }

    /// The same as [`Self::contexts`], for accesses that are asked for only once.
    pub(crate) fn climb(&self, accesses: &[Point]) -> Contexts {
        let (mut work, mut entered) = (VecDeque::from(accesses.to_vec()), Set::<FunctionId>::default());
        let [mut holding, mut bare, mut exposed] = [const { Vec::new() }; 3];
        let execution = &self.holds.context.execution;
        while let Some(point @ (function, _)) = work.pop_front() {
            match () {
                () if !self.holds.has_rivals(point) => {}
                () if self.has(point) => holding.push(point),
                () if self.is_outermost(point) => bare.push(point),
                () => {
                    exposed.extend(execution.is_called_from_outside(function).then_some(point));
                    if entered.insert(function) {
                        work.extend(self.holds.context.known_callers(function));
                    }
                }
            }
        }
        Contexts { holding: holding.into_iter().collect(), bare: bare.into_iter().collect(), exposed }
    }
}
