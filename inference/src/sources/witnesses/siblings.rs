//! Given a witness (two calls that failed when overlapped), finds the other functions that use the same data without its lock. No test need
//! call them, since the witness shows that threads share the data.
//!
//! If the program has a mutex for the data, only writers count, since a reader may skip it on purpose. Otherwise every user of a global,
//! or of a field of the witnesses' object or its elements, counts, unless it only loads it once or fills in a new object.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionId, PointerId};
use model::pointer::Flow;
use model::program::Place;
use predictor::ordered::Gather;

use super::object::parameters;
use crate::base::sets::{Set, closure};
use crate::held::guard::Held;
use crate::held::holds::{Holds, callees};
use crate::held::paths::{Root, owner, record_of};
use crate::held::set_up::{is_builder, is_set_up, may_be_new};
use crate::observed::code::Point;
use crate::uses::row::Uses;
use crate::uses::users::Users;

/// `covered` are the nodes of the parties at fault.
pub(super) fn siblings(
    holds: &Holds<'_>,
    (guard, record): (Option<&Held<'_>>, Option<&str>),
    used: &[&Uses<'_>],
    covered: &BTreeSet<Point>,
) -> Users {
    let (context, code, mut found) = (holds.context, &holds.context.code, Users::default());
    let is_plain = |point: &Point| code.call(*point).is_some() || code.node(*point).accesses().iter().any(|own| !own.atomic);
    let is_given = |function, record| parameters(holds, function, record).len() == 1;
    let is_of_object = |uses: &Uses<'_>, function| uses.record() == record || record.is_some_and(|record| is_given(function, record));
    for uses in used.iter().filter(|uses| !uses.is_generic) {
        let lacking = |points: Vec<Point>| match guard {
            Some(held) => unlocked(held, uses, points),
            None if uses.record().is_none() => points,
            None => points.into_iter().filter(|&point| is_of_object(uses, point.0) && is_shared_object(holds, uses, point)).collect(),
        };
        let writes: BTreeSet<Point> = lacking(uses.writes().filter(is_plain).collect()).into_iter().gather();
        found.extend(lacking(uses.points().filter(is_plain).collect()).into_iter().map(|point| (point, writes.contains(&point))));
    }
    found.by_function.retain(|&function, points| {
        let is_reader = guard.is_none() && (points.len() > 1 || points.keys().any(|&point| code.call(point).is_some()));
        let is_covered = |&point: &Point| context.is_within(point, |own| covered.contains(&own));
        (points.values().any(|&writes| writes) || is_reader) && code.is_open(function) && !points.keys().all(is_covered)
    });
    // A callee may write a field under the name of a member's own record. So a sibling also covers its reads of the fields that the
    // witness uses, or that lead to the data.
    let fields = |point: Point| code.node(point).accesses().iter().map(|own| &own.place).filter(|place| record_of(place) == record);
    let own = covered.iter().flat_map(|&point| fields(point)).chain(used.iter().map(|uses| uses.place));
    let witnessed: BTreeSet<&Place> = own.filter(|_| record.is_some()).gather();
    let points = Vec::from_iter(found.by_function.keys().flat_map(|&function| code.points(function)));
    let reads = points.into_iter().filter(|&point| fields(point).any(|place| witnessed.contains(place))).filter(is_plain);
    found.extend(reads.map(|point| (point, false)));
    found
}

/// The calls by which a function calls several functions that one party calls too, as `begin`, `step` and `end`. Like that party, it carries their state
/// from one to the next.
pub(super) fn like_callers(holds: &Holds<'_>, covered: &BTreeSet<Point>) -> Users {
    let (context, mut steps) = (holds.context, BTreeMap::<FunctionId, BTreeSet<FunctionId>>::new());
    for &call in covered.iter().filter(|&&point| context.code.callee(point).is_some()) {
        steps.entry(call.0).or_default().extend(callees(context, call).into_iter().filter(|&callee| !context.code.is_library(callee)));
    }
    let mut found = Users::default();
    for own in steps.values() {
        let mut callers = BTreeMap::<FunctionId, Vec<(FunctionId, Point)>>::new();
        for &step in own {
            holds.context.known_callers(step).for_each(|call| callers.entry(call.0).or_default().push((step, call)));
        }
        callers.retain(|&caller, calls| context.code.is_open(caller) && calls.iter().any(|(step, _)| *step != calls[0].0));
        found.extend(callers.into_values().flatten().map(|(_, call)| (call, true)));
    }
    found.by_function.retain(|_, calls| !calls.keys().all(|&call| holds.context.is_within(call, |own| covered.contains(&own))));
    found
}

/// The accesses of a party's function through pointers that it has loaded from its data, as in the rest of a list that the test left empty.
pub(super) fn behind(holds: &Holds<'_>, party: &[Point]) -> Vec<Point> {
    let (code, Some(&(function, _))) = (&holds.context.code, party.first()) else { return Vec::new() };
    let (paths, flows) = (&holds.paths[function.index()], &code.program.function(function).pointers.flows);
    let own = party.iter().filter(|&&point| code.call(point).is_none()).flat_map(|point| paths.used(point.1));
    let next = |pointer: PointerId, is_loaded: bool| {
        flows.iter().filter_map(move |flow| match *flow {
            Flow::Load { to, from } if from == pointer => Some(to),
            Flow::Copy { to, from } | Flow::Step { to, from, .. } if from == pointer && is_loaded => Some(to),
            _ => None,
        })
    };
    let loaded = closure(own.flat_map(|pointer| next(pointer, false)), |pointer| next(pointer, true));
    code.points(function).filter(|&point| !code.node(point).accesses().is_empty() && paths.uses_any(point.1, &loaded)).collect()
}

/// Whether the user's code uses a field of an object that others may have. A function that only sets fields of what a call has returned makes it.
pub(super) fn is_shared_object(holds: &Holds<'_>, uses: &Uses<'_>, (function, node): Point) -> bool {
    let paths = &holds.paths[function.index()];
    let has_root = |is: fn(&Root) -> bool| paths.used(node).all(|pointer| is(&paths.path(pointer).root));
    let only_sets = || uses.sites().all(|site| site.point.0 != function || site.effect.writes());
    let is_own = || has_root(|root| matches!(root, Root::Local(_))) || (has_root(|root| matches!(root, Root::Value(_))) && only_sets());
    !holds.context.code.is_library(function) && !is_own()
}

/// The nodes that lead to some accesses without the data's own mutex. A function that also sets the object up leaves it to its other callers,
/// unless it locks another mutex, and so expects other threads.
fn unlocked(held: &Held<'_>, uses: &Uses<'_>, accesses: Vec<Point>) -> Vec<Point> {
    let context = held.holds.context;
    let is_own = uses.record().is_none_or(|record| owner(held.guard) == Some(record)) || uses.attached.contains(&held.id);
    let is_shared = |point: &Point| is_own && (uses.record().is_none() || context.code.call(*point).is_some() || !may_be_new(held, *point));
    let (mut pending, mut found) = (Vec::from_iter(held.contexts(accesses.into_iter().filter(is_shared)).bare.iter().copied()), Vec::new());
    let mut left = Set::<FunctionId>::default();
    while let Some(point) = pending.pop() {
        if is_builder(held, point.0) || held.has(point) {
            continue;
        }
        if held.holds.is_locked(point) {
            found.push(point);
        } else if !context.known_callers(point.0).any(|call| is_builder(held, call.0)) {
            found.extend((!is_set_up(held, point)).then_some(point));
        } else if left.insert(point.0) {
            pending.extend(context.known_callers(point.0));
        }
    }
    found
}
