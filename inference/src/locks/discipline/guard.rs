//! The guard of one global or field: Eraser's lock sets, by calling context and on the code.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::ids::{FunctionId, NodeId};
use model::operation::Effect;
use model::program::Place;

use super::class::{Contexts, Held};
use super::holds::Holds;
use super::intent::{Built, is_bracketed, is_building, is_meant, may_be_new};
use super::paths::owner;
use super::uses::Uses;
use crate::observed::code::{Point, Site};

/// The memory that has a guard, each with it. `candidates` has what is [`closest`] to each.
pub(super) fn guarded<'u, 'h, 'a>(
    uses: &'u [Uses<'u>],
    candidates: &[[Vec<&Address>; 2]],
    guards: &'h BTreeMap<&Address, Held<'a>>,
) -> Vec<(&'u Uses<'u>, &'h Held<'a>)> {
    let (mut found, mut rest) = (Vec::new(), BTreeMap::<&str, Vec<&Uses<'_>>>::new());
    let named = |names: &[&Address]| Vec::from_iter(guards.values().filter(|held| names.contains(&held.guard)));
    for (uses, [usual, own]) in uses.iter().zip(candidates) {
        let best = guard(named(usual).into_iter(), uses);
        // Memory that another mutex keeps consistent does not need its own.
        if best.is_none() && named(usual).iter().any(|held| is_kept(held, uses)) {
            continue;
        }
        match best.or_else(|| guard(named(own).into_iter(), uses)) {
            Some(held) => found.push((uses, held)),
            None => uses.record().into_iter().for_each(|record| rest.entry(record).or_default().push(uses)),
        }
    }
    for held in named(&Vec::from_iter(found.iter().map(|(_, held)| held.guard))) {
        found.extend(strays(held, &rest).into_iter().map(|uses| (uses, held)));
    }
    found
}

/// What may guard some memory, in ranks: the mutexes that are closest to its writes in the most functions, and then its own
/// that are closest to any use.
pub(super) fn closest<'h>(holds: &'h Holds<'_>, uses: &Uses<'_>) -> [Vec<&'h Address>; 2] {
    let written = holds.closest(uses.writes());
    let most = written.values().map(BTreeSet::len).max();
    let usual = written.into_iter().filter(|(_, functions)| Some(functions.len()) == most).map(|(guard, _)| guard);
    let own = holds.closest(uses.points()).into_keys().filter(|guard| is_own(holds, guard, uses));
    [usual.collect(), own.collect()]
}

/// Whether the mutex lies in the same record as the memory, or is reached from it, or both are globals. That shows that the memory is
/// shared, whatever the runs did.
pub(super) fn is_own(holds: &Holds<'_>, guard: &Address, uses: &Uses<'_>) -> bool {
    uses.record().map_or_else(|| holds.is_global(guard), |record| owner(guard) == Some(record)) || uses.attached.contains(guard)
}

/// Of some mutexes that may guard some memory, the one that the fewest functions lack, and of nested ones the inner. What only constructors
/// write needs none.
fn guard<'h, 'a>(closest: impl Iterator<Item = &'h Held<'a>>, uses: &Uses<'_>) -> Option<&'h Held<'a>> {
    let rated = closest.filter(|held| uses.writes().any(|write| !is_building(held, write, built(held, uses)))).filter_map(|held| {
        let context = held.holds.nesting.context;
        // A field that no run shared may belong to one thread, whatever locks that happens to hold.
        let is_shared = |site: &Site| context.shared.conflicts(*site).rivals.iter().any(|rival| rival.effect != Effect::Free);
        let updates = held.contexts(uses.updates());
        let lacking = functions(&updating(held, uses, &updates)).len();
        let fits = match uses.record() {
            // A setting is read under any lock that its readers happen to hold.
            None if held.contexts(uses.writes()).holding.is_empty() => {
                let all = held.contexts(uses.points());
                let is_direct = |point: Point| all.holding.contains(&point);
                !uses.updates.is_empty() && uses.points().any(is_direct) && functions(&unexcused(held, uses, &all)).len() == 1
            }
            _ if is_own(held.holds, held.guard, uses) => {
                lacking <= functions(&held.contexts(uses.points()).holding).len() || lone_updater(held, uses).is_some()
            }
            None => lacking <= functions(&held.contexts(uses.writes()).holding).len(),
            // Objects such as messages are changed by their owner, who may happen to hold a mutex.
            Some(_) if !uses.is_generic && uses.all.iter().any(is_shared) => {
                let holding = held.contexts(uses.writes()).holding;
                holding.iter().any(|&point| context.execution.at(point).ran)
                    && functions(&unexcused(held, uses, &updates)).len() < functions(&holding).len()
            }
            Some(_) => false,
        };
        let is_outer = || updates.holding.iter().any(|&point| held.is_outer(point));
        fits.then(|| ((lacking, !is_own(held.holds, held.guard, uses), is_outer()), held))
    });
    rated.min_by_key(|(rank, _)| *rank).map(|(_, held)| held)
}

/// The one function that updates some memory without locking its guard, where all the others lock it themselves. No helper is meant to be
/// called with the guard then, however many callers have it or lack it.
pub(super) fn lone_updater(held: &Held<'_>, uses: &Uses<'_>) -> Option<FunctionId> {
    let updates = uses.updates().filter(|&point| !is_building(held, point, Built::Owner));
    let (holding, others): (BTreeSet<Point>, BTreeSet<Point>) =
        updates.partition(|&point| held.holds.has(held.guard, point) && !held.holds.inherits(point.0, held.guard));
    let [only] = Vec::from_iter(functions(&others))[..] else { return None };
    let is_called_with_it = held.holds.nesting.known_callers(only).any(|call| held.holds.has(held.guard, call));
    let is_lapse = !holding.is_empty() && !is_called_with_it && !others.iter().any(|&point| held.holds.is_locked(point));
    (is_lapse && !held.is_locked_by(only) && ran_without(held, uses, only)).then_some(only)
}

/// Whether several functions lead to one without the guard, and if it ran, the runs came to it from one of them.
fn ran_without(held: &Held<'_>, uses: &Uses<'_>, function: FunctionId) -> bool {
    let (execution, entry) = (&held.holds.nesting.context.execution, (function, NodeId(0)));
    let bare = unexcused(held, uses, &held.contexts([entry].into_iter()));
    let (mut work, mut seen) = (vec![function], BTreeSet::new());
    while let Some(callee) = work.pop() {
        let calls = execution.callers(callee).iter().filter(|&&call| !held.holds.has(held.guard, call) && seen.insert(call));
        work.extend(calls.map(|call| call.0));
    }
    functions(&bare).len() > 1 && (!execution.at(entry).ran || !bare.is_disjoint(&seen))
}

/// Whether all updates of some memory hold a lock, and some this global one.
fn is_kept(held: &Held<'_>, uses: &Uses<'_>) -> bool {
    let updates = held.contexts(uses.updates());
    held.holds.is_global(held.guard) && !updates.holding.is_empty() && unexcused(held, uses, &updates).is_empty()
}

/// Of the fields that no mutex guards, those that one exported function updates in a record whose other changing fields all have this guard.
/// That function was their only user, or would have been the only one to lock.
fn strays<'u>(held: &Held<'_>, unguarded: &BTreeMap<&str, Vec<&'u Uses<'u>>>) -> Vec<&'u Uses<'u>> {
    let (mut found, mut updaters) = (Vec::new(), BTreeSet::new());
    for &uses in owner(held.guard).and_then(|record| unguarded.get(record)).into_iter().flatten() {
        let lacking = unexcused(held, uses, &held.contexts(uses.updates()));
        found.extend(lacking.first().map(|_| uses));
        updaters.extend(functions(&lacking));
    }
    let is_lapse = matches!(Vec::from_iter(updaters)[..], [only] if is_entry(held.holds, only) && !held.holds.locks_any(only));
    if is_lapse { found } else { Vec::new() }
}

/// Whether another linked file calls a function, or only such a file can.
pub(super) fn is_entry(holds: &Holds<'_>, function: FunctionId) -> bool {
    let context = holds.nesting.context;
    let (body, execution) = (context.code.program.function(function), &context.execution);
    let is_exported = execution.is_open() && !body.local && !context.code.program.taken.contains(&body.call_name());
    execution.is_called_from_outside(function) || (is_exported && holds.nesting.known_callers(function).next().is_none())
}

/// Whether a holder of the guard writes some memory, other than to fill in an object that it has just made.
pub(super) fn is_changed(held: &Held<'_>, uses: &Uses<'_>) -> bool {
    let fills_in =
        |point: Point| uses.record().is_some() && held.holds.nesting.context.code.call(point).is_none() && may_be_new(held, point);
    !held.contexts(uses.writes().filter(|&point| !fills_in(point))).holding.is_empty()
}

/// Whose building excuses an update. Only the memory's own mutex tells which object it belongs to.
pub(super) fn built(held: &Held<'_>, uses: &Uses<'_>) -> Built {
    if is_own(held.holds, held.guard, uses) { Built::Owner } else { Built::Any }
}

/// The nodes without the guard that have no excuse.
pub(super) fn unexcused(held: &Held<'_>, uses: &Uses<'_>, contexts: &Contexts) -> BTreeSet<Point> {
    contexts.bare.iter().copied().filter(|&point| !is_meant(held, point, built(held, uses)) && !is_bracketed(held, point)).collect()
}

/// Those of them that ran, and updated the same objects as the others.
pub(super) fn updating(held: &Held<'_>, uses: &Uses<'_>, updates: &Contexts) -> BTreeSet<Point> {
    let has_run = |&point: &Point| held.holds.nesting.context.execution.at(point).ran;
    unexcused(held, uses, updates).into_iter().filter(has_run).filter(|&point| !is_apart(held, uses, point)).collect()
}

/// Whether a node updates a field of other objects than the guarded ones: no run had it and a guarded access meet on one address.
pub(super) fn is_apart(held: &Held<'_>, uses: &Uses<'_>, point: Point) -> bool {
    let totals = &held.holds.nesting.context.totals;
    let is_guarded = |site: Site| uses.all.contains(&site) && !held.is_bare(site.point);
    let meets = |(a, b): (Site, Site)| {
        [(a, b), (b, a)]
            .into_iter()
            .any(|(own, other)| own.point.0 == point.0 && uses.all.contains(&own) && held.is_bare(own.point) && is_guarded(other))
    };
    let others = totals.conflicts.keys().chain(&totals.weakly_ordered).chain(&totals.together).copied();
    matches!(uses.place, Place::Field { .. })
        && !is_own(held.holds, held.guard, uses)
        && uses.updates.iter().any(|site| site.point == point)
        && !others.chain(totals.pairs.keys().map(|pair| (pair.first, pair.second))).any(meets)
}

pub(super) fn functions(points: &BTreeSet<Point>) -> BTreeSet<FunctionId> {
    points.iter().map(|point| point.0).collect()
}
