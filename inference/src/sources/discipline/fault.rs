//! Finds and scores *suspects*: functions that access data without its guard, the mutex that usually protects it. The more functions hold
//! the guard and the fewer lack it, the likelier a bug (Engler, Chen, Hallem, Chou and Chelf, "Bugs as Deviant Behavior").
//!
//! A suspect need not be wrong. So a reason to doubt one lowers its score, and does not remove it.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionId, NodeId};
use predictor::ordered::Gather;

use super::guard::{Guarded, Tie, functions};
use super::recheck::relying_locks;
use crate::context::Context;
use crate::held::guard::{Contexts, Held};
use crate::held::set_up::{is_set_up, may_be_new};
use crate::observed::code::Point;
use crate::policy::{DOUBTED, MOST_LACKING};
use crate::uses::effects::Reach;

/// What a function does without the guard, the clearest fault first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fault {
    /// It reads and then writes the data, and never takes the guard.
    Updates,
    /// It updates the data itself, outside of its own critical sections.
    UpdatesOutside,
    /// It checks the data before one of its own critical sections, which relies on that.
    ChecksOutside,
    /// It reads or sets the data, and never takes the guard.
    Accesses,
    /// It updates the data itself, under another lock.
    HoldsAnother,
    /// Any other use outside of its own critical sections, or under another lock.
    Other,
}

/// One function that lacks the guard of some data.
pub(super) struct Lack {
    pub(super) fault: Fault,
    pub(super) function: FunctionId,
    /// Its accesses, or its calls that lead to them.
    pub(super) points: BTreeSet<Point>,
    /// Whether no other function has the same fault on that data.
    pub(super) is_sole: bool,
    /// Between 0 and 1.
    pub(super) score: f64,
    /// Whether it is worth a precaution: there is at most one reason for doubt, and no more functions lack the guard than hold it.
    pub(super) is_likely: bool,
    /// Whether it stays so with one more reason for doubt.
    pub(super) is_clear: bool,
}

/// The suspects on some data.
pub(super) fn lacks(data @ Guarded { uses, held, tie }: Guarded<'_, '_>) -> Vec<Lack> {
    let updated: BTreeSet<Point> = uses.updates().gather();
    let is_old = |point: &Point| uses.record().is_none() || !may_be_new(held, *point);
    let changes = |point: &Point| is_old(point) || held.holds.context.code.call(*point).is_some();
    let writes = held.contexts(uses.writes().filter(changes));
    let all = held.contexts(uses.points().filter(|point| updated.contains(point) || is_old(point)));
    let updating = unheld(data, &held.contexts(uses.updates()));
    let writing = &updating | &unheld(data, &writes);
    let mut by_fault = BTreeMap::<Fault, BTreeSet<Point>>::new();
    // To read what no holder writes needs no lock.
    for point in if writes.holding.is_empty() { writing.clone() } else { unheld(data, &all) } {
        let is_direct = uses.reach != Reach::Pointee && updated.contains(&point);
        let fault = match (held.holds.is_locked(point), held.is_locked_by(point.0)) {
            (false, false) if updating.contains(&point) => Fault::Updates,
            (false, false) => Fault::Accesses,
            (false, true) if is_direct => Fault::UpdatesOutside,
            (false, true) if !relying_locks(held, uses, point).is_empty() => Fault::ChecksOutside,
            (true, _) if is_direct && held.is_bare(point) => Fault::HoldsAnother,
            _ => Fault::Other,
        };
        by_fault.entry(fault).or_default().insert(point);
    }
    let rated = |fault: Fault, points: &BTreeSet<Point>, lacking: usize, rivals: &Contexts| {
        let is_tied = tie == Tie::Own || (fault == Fault::UpdatesOutside && trusts_another(data, points));
        let doubts = [fault != Fault::Updates, fault == Fault::Other, !is_tied, tie == Tie::Loose].into_iter().filter(|&one| one);
        let holders = functions(&rivals.holding).len().max(1);
        if lacking > MOST_LACKING * holders {
            return Vec::new();
        }
        // That no run shared a field says nothing about code that no run reached.
        let is_untried = tie == Tie::Loose && points.iter().all(|&point| !held.holds.context.execution.at(point).ran);
        let is_likely = doubts.clone().count() <= 1 + usize::from(is_untried) && lacking <= holders;
        let is_clear = is_likely && doubts.clone().count() == 0;
        let score = doubts.fold(holders as f64 / (holders + lacking) as f64, |score, _| score * DOUBTED);
        let (all, own) = (functions(points), |function| in_function(points, function).gather());
        let is_sole = all.len() == 1;
        Vec::from_iter(all.iter().map(|&function| Lack { fault, function, points: own(function), is_sole, score, is_likely, is_clear }))
    };
    let (mut found, mut blamed, mut updaters) = (Vec::new(), BTreeSet::new(), 0);
    for (fault, mut points) in by_fault {
        points.retain(|point| !blamed.contains(&point.0));
        blamed.extend(functions(&points));
        let rivals = if points.is_disjoint(&writing) { &writes } else { &all };
        let points = in_one_function(held.holds.context, &points).unwrap_or(points);
        let lacking = functions(&points).len().max(updaters);
        updaters = if fault == Fault::Updates { lacking } else { updaters };
        found.extend(rated(fault, &points, lacking, rivals));
    }
    // Where no one caller is to blame, the function that updates can take the guard itself. That does nothing for a caller that holds it.
    if updaters > 1 && tie == Tie::Own {
        let is_helper = |point: &Point| !blamed.contains(&point.0) && !held.holds.locks_any(point.0);
        let helpers =
            uses.updates().filter(is_helper).filter(|&point| !unheld(data, &held.contexts([point].into_iter())).is_empty()).gather();
        found
            .extend(rated(Fault::Updates, &helpers, functions(&helpers).len(), &all).into_iter().map(|one| Lack { is_sole: false, ..one }));
    }
    found
}

/// Whether some nodes are called under other mutexes, each of which a writer with the guard lacks. Their data is then no thread's own.
fn trusts_another(Guarded { uses, held: held @ Held { holds, .. }, .. }: Guarded<'_, '_>, points: &BTreeSet<Point>) -> bool {
    let always_has = |mutex, points: &BTreeSet<Point>| points.iter().all(|&at| holds.context.is_within(at, |own| holds.has(mutex, own)));
    let others = Vec::from_iter(holds.closest(points.iter().copied()).into_keys().filter(|&mutex| always_has(mutex, points)));
    !others.is_empty() && !others.into_iter().any(|mutex| always_has(mutex, &held.contexts(uses.writes()).holding))
}

/// Those of some nodes that lie in a function.
pub(super) fn in_function(points: &BTreeSet<Point>, function: FunctionId) -> impl Iterator<Item = Point> {
    points.range((function, NodeId(0))..=(function, NodeId(u32::MAX))).copied()
}

/// The nodes that no lock excludes from the holders of the guard. A mutex without a name may be the guard.
fn unheld(Guarded { held, .. }: Guarded<'_, '_>, contexts: &Contexts) -> BTreeSet<Point> {
    let mut common = contexts.holding.first().map(|&first| held.holds.classes.at(first).to_vec());
    common.iter_mut().for_each(|ids| ids.retain(|&id| contexts.holding.iter().all(|&holder| held.holds.has(id, holder))));
    let is_common = |id| common.as_ref().is_none_or(|ids| ids.contains(&id));
    let is_excluded = |point: Point| held.holds.at(point).any(|(_, mutex)| held.holds.classes.of_path(mutex).is_none_or(is_common));
    contexts.bare.iter().chain(&contexts.exposed).copied().filter(|&point| !is_excluded(point) && !is_set_up(held, point)).gather()
}

/// Some nodes as those of the one among their functions through which all are reached.
fn in_one_function(context: &Context<'_>, points: &BTreeSet<Point>) -> Option<BTreeSet<Point>> {
    functions(points).into_iter().find_map(|function| {
        let lifted = points.iter().map(|&point| calls_in(context, function, point));
        Some(lifted.collect::<Option<Vec<_>>>()?.into_iter().flatten().gather())
    })
}

/// The nodes of a function that lead to a node, if no other way does.
pub(super) fn calls_in(context: &Context<'_>, function: FunctionId, point: Point) -> Option<Vec<Point>> {
    let leading = || context.with_known_callers([point], |at| at.0 != function);
    context.is_within(point, |at| at.0 == function).then(|| in_function(&leading(), function).collect())
}
