//! The guard of one global or field, and the function that lacks it: Eraser's lock sets, by calling context and on the code, as in Engler,
//! Chen, Hallem, Chou and Chelf, "Bugs as Deviant Behavior".

use std::collections::BTreeSet;

use model::address::Address;
use model::ids::FunctionId;
use model::operation::Effect;
use model::program::Place;

use super::class::{Contexts, Held};
use super::holds::Holds;
use super::intent::{is_bracketed, is_building, is_meant, may_be_meant};
use super::paths::{Root, owner};
use super::uses::{Reach, Uses};
use crate::locks::nesting::Nesting;
use crate::observed::code::{Point, Site};

/// What a function does without the guard, the clearest fault first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fault {
    Updates,
    /// It updates an object that has its own mutex. Its callers in this file may hold that, but another file has called it too.
    IsExposed,
    /// It updates where no run got to, or between two critical sections.
    MayUpdate,
    /// It reads or sets a field of an object that has its own mutex, which it never locks.
    Accesses,
}

/// What may guard some memory, in ranks: the mutexes that are closest to its writes in the most functions, and then those of its own record
/// that are closest to any use.
pub(super) fn closest<'h>(holds: &'h Holds<'_>, uses: &Uses<'_>) -> Vec<Vec<&'h Address>> {
    let written = holds.closest(uses.writes());
    let most = written.values().map(BTreeSet::len).max();
    let usual = written.into_iter().filter(|(_, functions)| Some(functions.len()) == most).map(|(guard, _)| guard);
    let own = uses.record().map(|_| holds.closest(uses.points()).into_keys().filter(|guard| is_own(guard, uses)));
    vec![usual.collect(), own.into_iter().flatten().collect()]
}

/// Whether the mutex lies in the same record as the memory, or is reached from it. That shows that its objects are shared, whatever the
/// runs did.
fn is_own(guard: &Address, uses: &Uses<'_>) -> bool {
    uses.record().is_some_and(|record| owner(guard) == Some(record)) || uses.attached.contains(guard)
}

/// Of some mutexes that may guard some memory, the one that the fewest functions lack, and of nested ones the inner. What only constructors
/// write needs none.
pub(super) fn guard<'h, 'a>(closest: impl Iterator<Item = &'h Held<'a>>, uses: &Uses<'_>) -> Option<&'h Held<'a>> {
    let rated = closest.filter(|held| uses.writes().any(|write| !is_building(held, write))).filter_map(|held| {
        let context = held.holds.nesting.context;
        // A field that no run shared may belong to one thread, whatever locks that happens to hold.
        let is_shared = |site: &Site| context.shared.conflicts(*site).rivals.iter().any(|rival| rival.effect != Effect::Free);
        let updates = held.contexts(uses.updates());
        let lacking = functions(&updating(held, uses, &updates)).len();
        let fits = match uses.record() {
            _ if is_own(held.guard, uses) => lacking <= functions(&held.contexts(uses.points()).holding).len(),
            None => lacking <= functions(&held.contexts(uses.writes()).holding).len(),
            // Objects such as messages are changed by their owner, who may happen to hold a mutex.
            Some(_) if !uses.is_generic && uses.all.iter().any(is_shared) => {
                let holding = held.contexts(uses.writes()).holding;
                holding.iter().any(|&point| context.execution.at(point).ran)
                    && functions(&unexcused(held, &updates)).len() < functions(&holding).len()
            }
            Some(_) => false,
        };
        let is_outer = || updates.holding.iter().any(|&point| held.is_outer(point));
        fits.then(|| ((lacking, !is_own(held.guard, uses), is_outer()), held))
    });
    rated.min_by_key(|(rank, _)| *rank).map(|(_, held)| held)
}

/// The nodes without the guard that have no excuse.
fn unexcused(held: &Held<'_>, contexts: &Contexts) -> BTreeSet<Point> {
    contexts.bare.iter().copied().filter(|&point| !is_meant(held, point) && !is_bracketed(held, point)).collect()
}

/// Those of them that ran, and updated the same objects as the others.
fn updating(held: &Held<'_>, uses: &Uses<'_>, updates: &Contexts) -> BTreeSet<Point> {
    let has_run = |&point: &Point| held.holds.nesting.context.execution.at(point).ran;
    unexcused(held, updates).into_iter().filter(has_run).filter(|&point| !is_apart(held, uses, point)).collect()
}

/// One function that lacks the guard of some memory.
pub(super) struct Lack {
    pub(super) fault: Fault,
    pub(super) function: FunctionId,
    pub(super) points: BTreeSet<Point>,
    /// Whether no other function has the same fault on that memory.
    pub(super) is_sole: bool,
}

/// The functions that lack the guard of some memory. Where more lack it than hold it, that is the design.
pub(super) fn lacks(held: &Held<'_>, uses: &Uses<'_>) -> Vec<Lack> {
    let (holds, execution) = (held.holds, &held.holds.nesting.context.execution);
    let (updates, is_own) = (held.contexts(uses.updates()), is_own(held.guard, uses));
    let is_near = is_own || uses.record().is_none();
    let holders = functions(&held.contexts(uses.points()).holding).len();
    let sole = |fault: Fault, points: &BTreeSet<Point>| {
        functions(points).into_iter().find_map(|function| {
            let lifted = points.iter().map(|&point| calls_in(holds.nesting, function, point, &mut BTreeSet::new()));
            Some(Lack { fault, function, points: BTreeSet::from_iter(lifted.collect::<Option<Vec<_>>>()?.concat()), is_sole: true })
        })
    };
    let each = |fault: Fault, points: &BTreeSet<Point>| {
        let of = |function| Lack {
            fault,
            function,
            points: points.iter().copied().filter(|point| point.0 == function).collect(),
            is_sole: false,
        };
        let few = Some(functions(points)).filter(|all| is_near && all.len() <= holders);
        sole(fault, points).map_or_else(|| few.into_iter().flatten().map(of).collect(), |one| vec![one])
    };
    let lacking = updating(held, uses, &updates);
    let mut found = each(Fault::Updates, &lacking);
    found.retain(|_| is_near || sole(Fault::Updates, &unexcused(held, &updates)).is_some());
    let explains = |point: &Point| updating(held, uses, &held.contexts_below(uses.updates(), Some(point.0))).is_empty();
    let exposed = || updates.exposed.iter().copied().filter(|&point| is_own && execution.at(point).ran && !may_be_meant(held, point));
    if let Some((function, _)) = exposed().find(explains) {
        found.clear();
        found.push(Lack {
            fault: Fault::IsExposed,
            function,
            points: exposed().filter(|point| point.0 == function).collect(),
            is_sole: true,
        });
    }
    if !lacking.is_empty() && found.iter().all(|lack| !lack.is_sole) {
        let is_blamed = !found.is_empty();
        found.extend(innermost(held, uses).filter(|_| is_own));
        if !is_blamed {
            return found;
        }
    }
    let may_update = |&point: &Point| {
        // A function may well unlock to work on an object that it has a pointer to, such as a log.
        let is_own_update = is_near && uses.reach == Reach::Itself && uses.updates().any(|update| update == point);
        let is_doubtful = if held.is_locked_by(point.0) { is_own_update } else { is_own || holders > 1 };
        is_doubtful && !lacking.contains(&point) && !is_apart(held, uses, point) && !may_be_meant(held, point)
    };
    let doubtful: BTreeSet<Point> = updates.bare.iter().copied().filter(may_update).collect();
    let doubts = each(Fault::MayUpdate, &doubtful);
    if !is_own || (doubts.is_empty() && !doubtful.is_empty()) {
        return found.into_iter().chain(doubts).collect();
    }
    found.extend(doubts);
    // An object that a call has returned may be a new one.
    let is_given = |&(function, node): &Point| {
        let paths = &holds.paths[function.index()];
        paths.used(node).all(|pointer| !matches!(paths.path(pointer).root, Root::Value(_)))
    };
    // To read what no holder writes needs no lock.
    let is_changed = !held.contexts(uses.writes()).holding.is_empty();
    let others = held.contexts(uses.all.iter().filter(|site| is_changed || site.effect.writes()).map(|site| site.point));
    let is_new =
        |point: &Point| found.iter().all(|known| known.function != point.0) && !lacking.contains(point) && !doubtful.contains(point);
    let others = others.bare.into_iter().chain(others.exposed).filter(is_new);
    let others = others.filter(|point| !held.is_locked_by(point.0) && is_given(point) && !may_be_meant(held, *point));
    let others = each(Fault::Accesses, &others.collect());
    found.into_iter().chain(others).collect()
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
    functions(&updates).into_iter().map(move |function| Lack {
        fault: Fault::Updates,
        function,
        points: updates.iter().copied().filter(|point| point.0 == function).collect(),
        is_sole: false,
    })
}

/// The nodes of a function that lead to a node, if no other way does.
pub(super) fn calls_in(nesting: &Nesting<'_>, function: FunctionId, point: Point, seen: &mut BTreeSet<FunctionId>) -> Option<Vec<Point>> {
    if point.0 == function || !seen.insert(point.0) {
        return Some(Vec::from_iter((point.0 == function).then_some(point)));
    }
    nesting.known_callers(point.0).next()?;
    nesting.known_callers(point.0).map(|call| calls_in(nesting, function, call, seen)).collect::<Option<Vec<_>>>().map(|all| all.concat())
}

/// Whether a node updates a field of other objects than the guarded ones: no run had it and a guarded access meet on one address.
fn is_apart(held: &Held<'_>, uses: &Uses<'_>, point: Point) -> bool {
    let totals = &held.holds.nesting.context.totals;
    let is_guarded = |site: Site| uses.all.contains(&site) && !held.is_bare(site.point);
    let meets = |(a, b): (Site, Site)| {
        [(a, b), (b, a)]
            .into_iter()
            .any(|(own, other)| own.point.0 == point.0 && uses.all.contains(&own) && held.is_bare(own.point) && is_guarded(other))
    };
    let others = totals.conflicts.keys().chain(&totals.weakly_ordered).chain(&totals.together).copied();
    matches!(uses.place, Place::Field { .. })
        && !is_own(held.guard, uses)
        && uses.updates.iter().any(|site| site.point == point)
        && !others.chain(totals.pairs.keys().map(|pair| (pair.first, pair.second))).any(meets)
}

fn functions(points: &BTreeSet<Point>) -> BTreeSet<FunctionId> {
    points.iter().map(|point| point.0).collect()
}
