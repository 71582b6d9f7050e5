//! Collects the possibly concurrent accesses to each global and field. Points-to classes would merge data that different mutexes guard.
//!
//! Accesses in a generic callee, such as a list function that is passed several different members, are no evidence of the guard.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::ids::NodeId;
use model::operation::{Effect, is_standard_library};
use model::pair::Rw;
use model::program::Place;

use super::effects::{Datum, Effects, Reach};
use crate::held::holds::Holds;
use crate::held::paths::{Path, Root, record_of};
use crate::observed::code::{Point, Site};

pub(crate) struct Uses<'a> {
    pub(crate) place: &'a Place,
    pub(crate) reach: Reach<'a>,
    pub(crate) all: BTreeSet<Site>,
    /// Those that read what was there before they write it, which initialization does not.
    updates: BTreeSet<Point>,
    /// Whether objects of its record are members of several kinds.
    pub(crate) is_generic: bool,
    /// The mutexes that some use holds, having reached them from the object that has the field, as with `queue->pool->mutex`,
    /// or else the global ones that some function locks only to update it.
    pub(crate) attached: BTreeSet<Address>,
}

impl<'a> Uses<'a> {
    /// The record, if there is one of it in each of many objects.
    pub(crate) fn record(&self) -> Option<&'a str> {
        record_of(self.place)
    }

    pub(crate) fn points(&self) -> impl Iterator<Item = Point> {
        self.all.iter().map(|site| site.point)
    }

    pub(crate) fn updates(&self) -> impl Iterator<Item = Point> {
        self.updates.iter().copied()
    }

    pub(crate) fn writes(&self) -> impl Iterator<Item = Point> {
        self.all.iter().filter(|site| site.effect.writes()).map(|site| site.point)
    }
}

/// Those of all memory that is written.
pub(crate) fn uses<'a>(holds: &Holds<'a>) -> Vec<Uses<'a>> {
    let (mut found, mut effects) = (BTreeMap::<Datum<'a>, Uses<'a>>::new(), Effects::new(holds));
    let mut globals = BTreeMap::<Datum<'a>, BTreeSet<Address>>::new();
    for function in holds.context.code.functions() {
        let is_built = |record: &str| holds.builders.get(&function).is_some_and(|records| records.contains(record));
        let own = effects.of(function);
        for &(point, (place, reach), rw) in &own {
            let (all, updates, is_generic, attached) = Default::default();
            let uses = found.entry((place, reach)).or_insert(Uses { place, reach, all, updates, is_generic, attached });
            if uses.record().is_some_and(is_built) && !holds.is_locked(point) {
                continue;
            }
            let site = Site { point, effect: if rw.writes() { Effect::Write } else { Effect::Read } };
            uses.attached.extend(reached(holds, place, point, rw == Rw::Update).cloned());
            uses.all.insert(site);
            if rw == Rw::Update {
                uses.updates.insert(point);
                globals.entry((place, reach)).or_default().extend(dedicated(holds, &own, point, place).cloned());
            }
        }
    }
    for (datum, uses) in found.iter_mut().filter(|(_, uses)| uses.attached.is_empty()) {
        uses.attached = globals.remove(datum).unwrap_or_default();
    }
    let members = members(holds);
    // A record that is a member of one kind only is as generic as its owner.
    let only = |record: &&'a str| record_of(members.get(record).filter(|kinds| kinds.len() == 1)?.first()?);
    let is_generic = |uses: &Uses<'a>| {
        let outermost = std::iter::successors(uses.record(), only).take(members.len() + 1).last();
        outermost.and_then(|record| members.get(record)).is_some_and(|kinds| kinds.len() > 1)
    };
    let changed = found.into_values().filter(|uses| uses.writes().next().is_some() && !is_set_once(holds, uses));
    changed.map(|uses| Uses { is_generic: is_generic(&uses), ..uses }).collect()
}

/// Whether a function sets a global of its own at one call in each process, and only reads it at the others. As in Eraser, that is
/// initialization: the locks that the first caller happened to hold are not its guard.
fn is_set_once(holds: &Holds<'_>, uses: &Uses<'_>) -> bool {
    let execution = &holds.context.execution;
    let Some((function, _)) = uses.points().next() else { return false };
    let is_own = uses.record().is_none() && uses.points().all(|point| point.0 == function) && !holds.locks_any(function);
    let most = uses.writes().map(|point| execution.at(point).count).fold(0.0, f64::max);
    is_own && 0.0 < most && most <= 1.0 && most < execution.at((function, NodeId(0))).count
}

/// The mutexes that a node's function holds, and has reached from the object whose field the node uses. Those in another
/// object count only at an update: a message points to its queue too, and the holder of that sets fields which the sender owns.
fn reached<'h>(holds: &'h Holds<'_>, field: &Place, point: Point, is_update: bool) -> impl Iterator<Item = &'h Address> {
    let paths = &holds.paths[point.0.index()];
    let is_wanted = matches!(field, Place::Field { .. }) && holds.is_locked(point);
    let object = |pointer| {
        let mut path = paths.path(pointer);
        let loads = [paths.place(pointer), paths.holder(pointer)].iter().position(|&place| place == Some(field))?;
        path.offsets.truncate(path.offsets.len().checked_sub(loads + 1)?);
        Some(path)
    };
    let objects: Vec<Path> = if is_wanted { paths.used(point.1).filter_map(object).collect() } else { Vec::new() };
    let is_reached = move |mutex: &&Path| {
        let loads =
            |object: &Path| mutex.offsets.strip_prefix(&object.offsets[..]).filter(|_| object.root == mutex.root)?.len().checked_sub(1);
        objects.iter().filter_map(loads).any(|loads| loads == 0 || is_update)
    };
    holds.at(point).map(|(_, mutex)| mutex).filter(is_reached).filter_map(|mutex| mutex.name.as_ref())
}

/// The global mutexes whose critical section around an update writes nothing else and calls nothing, as that of a reference count.
/// The object must be an argument: what a global points to says nothing about others of its type.
fn dedicated<'h>(
    holds: &'h Holds<'_>,
    effects: &[(Point, Datum<'_>, Rw)],
    update: Point,
    place: &Place,
) -> impl Iterator<Item = &'h Address> {
    let code = &holds.context.code;
    let paths = &holds.paths[update.0.index()];
    let is_any_object = paths.used(update.1).all(|pointer| matches!(paths.path(pointer).root, Root::Parameter(_)));
    holds.at(update).filter_map(move |hold @ (_, mutex)| {
        let name = mutex.name.as_ref().filter(|name| is_any_object && holds.is_global(name))?;
        let is_within = |point: Point| holds.at(point).any(|other| other == hold) && holds.steps(point).is_empty();
        let writes_more = effects.iter().any(|&(point, (other, _), rw)| rw.writes() && other != place && is_within(point));
        (!writes_more && !code.points(update.0).any(|point| code.call(point).is_some() && is_within(point))).then_some(name)
    })
}

/// By record: the globals and fields that are given to the user's functions as one.
fn members<'a>(holds: &Holds<'a>) -> BTreeMap<&'a str, BTreeSet<&'a Place>> {
    let (code, mut found) = (&holds.context.code, BTreeMap::<_, BTreeSet<_>>::new());
    let is_own = |&point: &Point| code.callee(point).is_some_and(|name| !is_standard_library(name)) && holds.steps(point).is_empty();
    for point in code.all_points().filter(|&point| holds.has_rivals(point)).filter(is_own) {
        let paths = &holds.paths[point.0.index()];
        let given = paths.arguments(code.node(point).site).iter().enumerate();
        for (n, place) in given.filter_map(|(n, pointer)| Some((n, paths.place((*pointer)?)?))) {
            records_behind(holds, point, n).for_each(|record| _ = found.entry(record).or_default().insert(place));
        }
    }
    found
}

/// The records as which a callee accesses one of its parameters.
fn records_behind<'a>(holds: &Holds<'a>, (function, node): Point, parameter: usize) -> impl Iterator<Item = &'a str> {
    let code = &holds.context.code;
    code.calls.from_node(function, node).iter().take(1).flat_map(move |&callee| {
        code.program.function(callee).pointers.behind.iter().filter_map(move |(place, pointer)| {
            let path = holds.paths[callee.index()].path(*pointer);
            record_of(place).filter(|_| path.root == Root::Parameter(parameter) && path.offsets.len() == 1)
        })
    })
}
