//! Collects the possibly concurrent accesses to each global and field. Points-to classes would merge data that different mutexes guard.
//!
//! Accesses in a generic callee, such as a list function that is passed several different members, are no evidence of the guard.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::NodeId;
use model::operation::{Effect, is_standard_library};
use model::pair::Rw;
use model::program::{NodeKind, Place};
use predictor::ordered::set_of;

use super::effects::{Datum, Effects, Reach};
use super::row::{Phase, Use, Uses};
use crate::held::classes::MutexId;
use crate::held::holds::Holds;
use crate::held::paths::{Path, Root, record_of};
use crate::observed::code::{Point, Site};

/// The uses of all memory that is written. It takes one pass over the program, and has one entry for each use.
pub(crate) struct Table<'a> {
    /// Sorted by datum.
    pub(crate) rows: Vec<Uses<'a>>,
    /// Each node with the number of each row that it uses, sorted.
    by_point: Vec<(Point, usize)>,
}

impl<'a> Table<'a> {
    pub(crate) fn of(holds: &'a Holds<'a>) -> Self {
        let members = members(holds);
        // A record that is a member of one kind only is as generic as its owner.
        let only = |record: &&'a str| record_of(members.get(record).filter(|kinds| kinds.len() == 1)?.first()?);
        let is_generic = |uses: &Uses<'a>| {
            let outermost = std::iter::successors(uses.record(), only).take(members.len() + 1).last();
            outermost.and_then(|record| members.get(record)).is_some_and(|kinds| kinds.len() > 1)
        };
        let changed = collect(holds).filter(|uses| uses.writes().next().is_some() && !is_set_once(holds, uses));
        let mut rows = Vec::from_iter(changed.map(|uses| Uses { is_generic: is_generic(&uses), ..uses }));
        leave_out_first_fields(holds, &mut rows);
        let mut by_point = Vec::from_iter(rows.iter().enumerate().flat_map(|(n, uses)| uses.points().map(move |point| (point, n))));
        by_point.sort_unstable();
        Self { rows, by_point }
    }

    /// The rows that some nodes use, in order.
    pub(crate) fn at(&self, points: impl IntoIterator<Item = Point>) -> impl Iterator<Item = &Uses<'a>> {
        let at = |point| self.by_point[self.by_point.partition_point(|own| own.0 < point)..].iter().take_while(move |own| own.0 == point);
        set_of(points.into_iter().flat_map(at).map(|own| own.1)).into_iter().map(|n| &self.rows[n])
    }

    /// The rows of a global or a field, and of what it points to.
    pub(crate) fn of_place(&self, place: &Place) -> &[Uses<'a>] {
        &self.rows[self.rows.partition_point(|uses| uses.place < place)..self.rows.partition_point(|uses| uses.place <= place)]
    }
}

/// A row for each datum.
fn collect<'a>(holds: &'a Holds<'a>) -> impl Iterator<Item = Uses<'a>> {
    // Each with the global mutexes that are dedicated to it.
    let (mut found, mut effects) = (BTreeMap::<Datum<'a>, (Uses<'a>, BTreeSet<MutexId>)>::new(), Effects::new(holds));
    for function in holds.context.code.functions() {
        let (own, mut known) = (effects.of(function), BTreeMap::new());
        for &(point, (place, reach), rw) in &own {
            let (all, is_generic, attached) = Default::default();
            let (uses, globals) =
                found.entry((place, reach)).or_insert((Uses { place, reach, all, is_generic, attached }, BTreeSet::new()));
            let site = Site { point, effect: if rw.writes() { Effect::Write } else { Effect::Read } };
            let (is_update, phase) = (rw == Rw::Update, phase(holds, place, site));
            uses.all.push(Use { site, is_update, held: holds.classes.at(point), phase });
            if phase != Phase::SetUp {
                if matches!(place, Place::Field { .. }) && holds.is_locked(point) {
                    // All plain accesses of one place have the same objects.
                    let node = holds.context.code.node(point);
                    let same = if let NodeKind::Access(access) = &node.kind { Ok(&access.place) } else { Err(point) };
                    let objects = known.entry((place, same)).or_insert_with(|| objects(holds, place, point));
                    uses.attached.extend(reached(holds, objects, point, is_update));
                }
                globals.extend(is_update.then(|| dedicated(holds, &own, point, place)).into_iter().flatten());
            }
        }
    }
    found.into_values().map(|(mut uses, globals)| {
        uses.all.sort_unstable_by_key(|one| (one.site, !one.is_update));
        uses.all.dedup_by_key(|one| one.site);
        if uses.attached.is_empty() { Uses { attached: globals, ..uses } } else { uses }
    })
}

/// A record has the name of its first field. If it is only changed by callees that are given it, and no code writes that field through a
/// pointer, then a read of the field is no use of what they change.
fn leave_out_first_fields<'a>(holds: &Holds<'a>, rows: &mut [Uses<'a>]) {
    let code = &holds.context.code;
    let written = set_of(rows.iter().filter(|uses| matches!(uses.place, Place::Field { offset: 0, .. })).filter_map(Uses::record));
    for uses in rows.iter_mut().filter(|uses| uses.reach == Reach::Itself) {
        let spares_it = |point: Point| {
            let paths = &holds.paths[point.0.index()];
            let given =
                paths.arguments(code.node(point).site).iter().position(|own| own.and_then(|at| paths.place(at)) == Some(uses.place));
            let records = set_of(given.into_iter().flat_map(|n| records_behind(holds, point, n)));
            code.callee(point).is_some_and(|name| !is_standard_library(name)) && !records.is_empty() && records.is_disjoint(&written)
        };
        if uses.writes().all(spares_it) {
            uses.all.retain(|one| code.call(one.site.point).is_some());
        }
    }
}

fn phase(holds: &Holds<'_>, place: &Place, site: Site) -> Phase {
    let is_built = |record: &str| holds.builders.get(&site.point.0).is_some_and(|records| records.contains(record));
    if record_of(place).is_some_and(is_built) && !holds.is_locked(site.point) {
        Phase::SetUp
    } else if holds.context.shared.conflicts(site).rivals.iter().any(|rival| rival.effect != Effect::Free) {
        Phase::Shared
    } else {
        Phase::Private
    }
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

/// The objects whose field a node may use.
fn objects(holds: &Holds<'_>, field: &Place, point: Point) -> BTreeSet<Path> {
    let paths = &holds.paths[point.0.index()];
    let object = |pointer| {
        let loads = [paths.place(pointer), paths.holder(pointer)].iter().position(|&place| place == Some(field))?;
        let mut path = paths.path(pointer);
        path.offsets.truncate(path.offsets.len().checked_sub(loads + 1)?);
        Some(path)
    };
    set_of(paths.used(point.1).filter_map(object))
}

/// The mutexes that a node's function holds, and has reached from those. Those in another
/// object count only at an update: a message points to its queue too, and the holder of that sets fields which the sender owns.
fn reached(holds: &Holds<'_>, objects: &BTreeSet<Path>, point: Point, is_update: bool) -> impl Iterator<Item = MutexId> {
    let is_reached = move |mutex: &&Path| {
        let loads =
            |object: &Path| mutex.offsets.strip_prefix(&object.offsets[..]).filter(|_| object.root == mutex.root)?.len().checked_sub(1);
        objects.iter().filter_map(loads).any(|loads| loads == 0 || is_update)
    };
    holds.at(point).map(|(_, mutex)| mutex).filter(is_reached).filter_map(|mutex| holds.classes.of_path(mutex))
}

/// The global mutexes whose critical section around an update writes nothing else and calls nothing, as that of a reference count.
/// The object must be an argument: what a global points to says nothing about others of its type.
fn dedicated(holds: &Holds<'_>, effects: &[(Point, Datum<'_>, Rw)], update: Point, place: &Place) -> impl Iterator<Item = MutexId> {
    let code = &holds.context.code;
    let paths = &holds.paths[update.0.index()];
    let is_any_object = paths.used(update.1).all(|pointer| matches!(paths.path(pointer).root, Root::Parameter(_)));
    holds.at(update).filter_map(move |hold @ (_, mutex)| {
        let id = holds.classes.of_path(mutex).filter(|&id| is_any_object && holds.is_global(&holds.classes.get(id).name))?;
        let is_within = |point: Point| holds.at(point).any(|other| other == hold) && holds.steps(point).is_empty();
        let writes_more = effects.iter().any(|&(point, (other, _), rw)| rw.writes() && other != place && is_within(point));
        (!writes_more && !code.points(update.0).any(|point| code.call(point).is_some() && is_within(point))).then_some(id)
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
    code.calls.callees_at(function, node).iter().take(1).flat_map(move |&callee| {
        code.program.function(callee).pointers.behind.iter().filter_map(move |(place, pointer)| {
            let path = holds.paths[callee.index()].path(*pointer);
            record_of(place).filter(|_| path.root == Root::Parameter(parameter) && path.offsets.len() == 1)
        })
    })
}
