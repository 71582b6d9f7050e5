//! The functions that lack the guard of some memory, as in Engler, Chen, Hallem, Chou and Chelf, "Bugs as Deviant Behavior".

use std::collections::BTreeSet;

use model::ids::{FunctionId, NodeId};

use super::class::{Contexts, Held};
use super::effects::Reach;
use super::guard::{built, functions, is_apart, is_changed, is_own, lone_updater, unexcused, updating};
use super::intent::{Built, is_building, may_be_meant, may_be_new};
use super::uses::Uses;
use crate::locks::nesting::Nesting;
use crate::observed::code::Point;

/// What a function does without the guard, the clearest fault first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fault {
    Updates,
    /// It updates an object that has its own mutex. Its callers in this file may hold that, but another file has called it too.
    IsExposed,
    /// It updates where no run got to, or between two critical sections.
    MayUpdate,
    /// It reads or sets memory that has its own mutex, which it never locks.
    Accesses,
    /// It updates under another lock, which the holders of the guard do not have.
    HoldsAnother,
}

/// One function that lacks the guard of some memory.
pub(super) struct Lack {
    pub(super) fault: Fault,
    pub(super) function: FunctionId,
    pub(super) points: BTreeSet<Point>,
    /// Whether no other function has the same fault on that memory.
    pub(super) is_sole: bool,
}

impl Lack {
    /// One of several functions, with its part of their nodes.
    fn among(fault: Fault, function: FunctionId, all: &BTreeSet<Point>) -> Self {
        Self { fault, function, points: all.iter().copied().filter(|point| point.0 == function).collect(), is_sole: false }
    }
}

/// One global or field with its guard.
struct Guarded<'g, 'a> {
    held: &'g Held<'a>,
    uses: &'g Uses<'g>,
    updates: Contexts,
    is_own: bool,
    /// Whether the guard is its own, or it is a global.
    is_near: bool,
    /// How many functions hold the guard over some use.
    holders: usize,
}

/// The functions that lack the guard of some memory. Where more lack it than hold it, that is the design.
pub(super) fn lacks(held: &Held<'_>, uses: &Uses<'_>) -> Vec<Lack> {
    let (is_own, holders) = (is_own(held.holds, held.guard, uses), functions(&held.contexts(uses.points()).holding).len());
    let data = Guarded { held, uses, updates: held.contexts(uses.updates()), is_own, is_near: is_own || uses.record().is_none(), holders };
    let lacking = updating(held, uses, &data.updates);
    let mut found = data.exposed().map_or_else(|| data.updaters(&lacking), |one| vec![one]);
    // Some path under the guard leads to it, if only through a dispatcher, so the blame has gone to its callers.
    let lone = lone_updater(held, uses).filter(|&only| is_own && !held.is_bare((only, NodeId(0))));
    if let Some(only) = lone.filter(|_| found.iter().all(|lack| lack.fault != Fault::IsExposed)) {
        return vec![Lack::among(Fault::Updates, only, &uses.updates().collect())];
    }
    if !lacking.is_empty() && found.iter().all(|lack| !lack.is_sole) {
        let is_blamed = !found.is_empty();
        found.extend(innermost(held, uses).filter(|_| is_own && uses.record().is_some()));
        if !is_blamed {
            return found;
        }
    }
    let doubtful = &data.doubtful() - &lacking;
    let doubts = data.each(Fault::MayUpdate, &doubtful);
    let is_design = doubts.is_empty() && !doubtful.is_empty();
    found.extend(doubts);
    if is_own && !is_design {
        found.extend(under_another(held, uses, &data.updates));
        let mut others = &data.accessing() - &(&lacking | &doubtful);
        others.retain(|point| found.iter().all(|known| known.function != point.0));
        found.extend(data.each(Fault::Accesses, &others));
    }
    found
}

impl Guarded<'_, '_> {
    /// The function through which all these nodes are reached.
    fn sole(&self, fault: Fault, points: &BTreeSet<Point>) -> Option<Lack> {
        functions(points).into_iter().find_map(|function| {
            let lifted = points.iter().map(|&point| calls_in(self.held.holds.nesting, function, point, &mut BTreeSet::new()));
            Some(Lack { fault, function, points: BTreeSet::from_iter(lifted.collect::<Option<Vec<_>>>()?.concat()), is_sole: true })
        })
    }

    /// That one, or else each of a few. A global mutex is held over much that it does not guard, so there the number of holders shows little.
    fn each(&self, fault: Fault, points: &BTreeSet<Point>) -> Vec<Lack> {
        let is_likely =
            |&function: &FunctionId| self.uses.record().is_some() || (fault == Fault::Updates && !self.held.is_locked_by(function));
        let few = Some(functions(points)).filter(|all| self.is_near && all.len() <= self.holders);
        let among = |function| Lack::among(fault, function, points);
        self.sole(fault, points).map_or_else(|| few.into_iter().flatten().filter(is_likely).map(among).collect(), |one| vec![one])
    }

    fn updaters(&self, lacking: &BTreeSet<Point>) -> Vec<Lack> {
        let is_clear = self.is_near || self.sole(Fault::Updates, &unexcused(self.held, self.uses, &self.updates)).is_some();
        if is_clear { self.each(Fault::Updates, lacking) } else { Vec::new() }
    }

    /// The function that another file has called, and through which all updates without the guard go.
    fn exposed(&self) -> Option<Lack> {
        let Self { held, uses, .. } = *self;
        let has_run = |point: Point| held.holds.nesting.context.execution.at(point).ran;
        let exposed = || {
            self.updates.exposed.iter().copied().filter(|&point| self.is_own && has_run(point) && !may_be_meant(held, point, Built::Owner))
        };
        let (function, _) = exposed().find(|point| updating(held, uses, &held.contexts_below(uses.updates(), Some(point.0))).is_empty())?;
        Some(Lack { is_sole: true, ..Lack::among(Fault::IsExposed, function, &exposed().collect()) })
    }

    /// The nodes that may update it without the guard.
    fn doubtful(&self) -> BTreeSet<Point> {
        let Self { held, uses, .. } = *self;
        let may_update = |&point: &Point| {
            // A function may well unlock to work on an object that it has a pointer to, such as a log.
            let is_own_update = self.is_near && uses.reach != Reach::Pointee && uses.updates().any(|update| update == point);
            let is_doubtful = if held.is_locked_by(point.0) { is_own_update } else { self.is_own || self.holders > 1 };
            is_doubtful && !is_apart(held, uses, point) && !may_be_meant(held, point, built(held, uses))
        };
        self.updates.bare.iter().copied().filter(may_update).collect()
    }

    /// The nodes that use it in any way, in functions that never take the guard. To read what no holder writes needs no lock.
    fn accessing(&self) -> BTreeSet<Point> {
        let Self { held, uses, .. } = *self;
        let is_changed = is_changed(held, uses);
        let all = held.contexts(uses.all.iter().filter(|site| is_changed || site.effect.writes()).map(|site| site.point));
        let is_open = |&point: &Point| !held.is_locked_by(point.0) && !may_be_new(held, point) && !may_be_meant(held, point, Built::Any);
        all.bare.into_iter().chain(all.exposed).filter(is_open).collect()
    }
}

/// The one function that updates some memory without its guard, if it does so under a lock that excludes none of the holders.
fn under_another(held: &Held<'_>, uses: &Uses<'_>, updates: &Contexts) -> Option<Lack> {
    let holds = held.holds;
    let points: BTreeSet<Point> = updates.bare.iter().copied().filter(|&point| !is_building(held, point, Built::Any)).collect();
    let [function] = Vec::from_iter(functions(&points))[..] else { return None };
    let is_unrelated = |name| {
        let without: BTreeSet<Point> = updates.holding.iter().copied().filter(|&other| !holds.has(name, other)).collect();
        functions(&without).len() > usize::from(is_own(holds, name, uses))
    };
    let is_wrong = |&point: &Point| {
        let is_own_update = held.is_bare(point) && holds.is_locked(point) && uses.updates().any(|update| update == point);
        is_own_update && holds.at(point).all(|(_, mutex)| mutex.name.as_ref().is_some_and(is_unrelated))
    };
    points.iter().all(is_wrong).then_some(Lack { fault: Fault::HoldsAnother, function, points, is_sole: true })
}

/// The functions that update some memory for callers without the guard, and never lock it. Where no one caller is at fault, they can take it
/// themselves: that does nothing for a caller that holds it.
fn innermost<'h>(held: &'h Held<'_>, uses: &'h Uses<'_>) -> impl Iterator<Item = Lack> + 'h {
    let is_reached = |update: Point| !updating(held, uses, &held.contexts([update].into_iter())).is_empty();
    let is_open = move |&update: &Point| {
        let has_run = held.holds.nesting.context.execution.at(update).ran;
        has_run && !held.is_bare(update) && !held.holds.locks_any(update.0) && is_reached(update)
    };
    let updates: BTreeSet<Point> = uses.updates().filter(is_open).collect();
    functions(&updates).into_iter().map(move |function| Lack::among(Fault::Updates, function, &updates))
}

/// The nodes of a function that lead to a node, if no other way does.
pub(super) fn calls_in(nesting: &Nesting<'_>, function: FunctionId, point: Point, seen: &mut BTreeSet<FunctionId>) -> Option<Vec<Point>> {
    if point.0 == function || !seen.insert(point.0) {
        return Some(Vec::from_iter((point.0 == function).then_some(point)));
    }
    nesting.known_callers(point.0).next()?;
    nesting.known_callers(point.0).map(|call| calls_in(nesting, function, call, seen)).collect::<Option<Vec<_>>>().map(|all| all.concat())
}
