//! The uses of each global and field that can run beside another thread. Points-to classes would join memory that has different guards.
//!
//! A call that is given a member, as in `append(&queue->jobs, job)`, uses that member, and `insert(store->tree, key)` what
//! that field points to. The accesses within the callee say nothing about the
//! guard if it serves members of several kinds.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::ids::NodeId;
use model::operation::{Effect, is_standard_library};
use model::program::{NodeKind, Place};

use super::holds::Holds;
use super::paths::{Path, Root};
use crate::base::sets::Set;
use crate::observed::code::{Point, Site};
use crate::observed::mutation::Mutation;
use crate::observed::operands::Memory;

/// Whether the memory is a global or a field, or what that points to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reach {
    Itself,
    Pointee,
}

pub(crate) struct Uses<'a> {
    pub(super) place: &'a Place,
    pub(super) reach: Reach,
    pub(super) all: BTreeSet<Site>,
    /// Those that read what was there before they write it, which initialization does not.
    pub(super) updates: BTreeSet<Site>,
    /// Whether objects of its record are members of several kinds.
    pub(super) is_generic: bool,
    /// The mutexes that some use holds, having reached them from the object that has the field, as with `queue->pool->mutex`.
    pub(super) attached: BTreeSet<Address>,
}

impl<'a> Uses<'a> {
    /// The record, if there is one of it in each of many objects.
    pub(super) fn record(&self) -> Option<&'a str> {
        if let Place::Field { record, .. } = self.place { Some(record) } else { None }
    }

    pub(super) fn points(&self) -> impl Iterator<Item = Point> {
        self.all.iter().map(|site| site.point)
    }

    pub(super) fn updates(&self) -> impl Iterator<Item = Point> {
        self.updates.iter().map(|site| site.point)
    }

    pub(super) fn writes(&self) -> impl Iterator<Item = Point> {
        self.all.iter().filter(|site| site.effect.writes()).map(|site| site.point)
    }
}

/// Those of all memory that is written.
pub(crate) fn uses<'a>(holds: &Holds<'a>) -> Vec<Uses<'a>> {
    let (context, code) = (holds.nesting.context, &holds.nesting.context.code);
    let (mut found, mut mutation) = (BTreeMap::<(&Place, Reach), Uses<'a>>::new(), Mutation::of_own_code(code.program));
    let mut add = |(place, reach): (&'a Place, Reach), site: Site, is_update: bool| {
        // A library sets its globals up before it is used by threads.
        if !matches!(place, Place::Field { .. }) && !context.execution.at(site.point).threaded {
            return;
        }
        let uses = found.entry((place, reach)).or_insert_with(|| Uses {
            place,
            reach,
            all: BTreeSet::new(),
            updates: BTreeSet::new(),
            is_generic: false,
            attached: BTreeSet::new(),
        });
        uses.attached.extend(attached(holds, place, site.point, is_update).cloned());
        uses.all.insert(site);
        uses.updates.extend(is_update.then_some(site));
    };
    let mut library = Mutation::of(code.program);
    let mut members = BTreeMap::<&str, BTreeSet<&Place>>::new();
    for function in code.functions() {
        let (paths, mut read) = (&holds.paths[function.index()], BTreeSet::new());
        let mut written = BTreeMap::<&Place, Set<NodeId>>::new();
        let mut points = Vec::from_iter(code.points(function).filter(|&point| context.execution.may_have_rivals(point)));
        points.sort_by_key(|point| code.flow(function).rank(point.1));
        for point in
            points.into_iter().filter(|&point| holds.steps(point).is_empty() && code.call(point).is_none_or(|call| call.sync.is_none()))
        {
            match (&code.node(point).kind, code.callee(point)) {
                (NodeKind::Access(access), _) if !access.atomic && !matches!(access.place, Place::Pointer { .. }) => {
                    let effect = Effect::of_access(access);
                    add((&access.place, Reach::Itself), Site { point, effect }, effect.writes() && read.contains(&access.place));
                    let stores = written.entry(&access.place).or_default();
                    if effect.writes() {
                        stores.insert(point.1);
                    } else if stores.is_empty() || code.flow(function).between(NodeId(0), point.1, stores).is_some() {
                        read.insert(&access.place);
                    }
                }
                (_, Some(callee)) if is_standard_library(callee) => {
                    for (memory, effect) in context.operands.of_node(code, point) {
                        if let Memory::Object(place) = memory {
                            add((place, Reach::Itself), Site { point, effect }, effect.writes());
                        }
                    }
                    let receiver = paths.arguments(code.node(point).site).first().and_then(|&pointer| paths.holder(pointer?));
                    if let Some((place, done)) =
                        receiver.map(|place| (place, library.use_by(callee, 0))).filter(|(_, done)| !done.synchronizes)
                    {
                        add(
                            (place, Reach::Pointee),
                            Site { point, effect: if done.writes { Effect::Write } else { Effect::Read } },
                            done.writes,
                        );
                    }
                }
                (_, Some(callee)) if code.calls.is_defined(callee) => {
                    let given = paths.arguments(code.node(point).site).iter().enumerate();
                    let member = |pointer| Some((paths.place(pointer)?, Reach::Itself));
                    let data = |pointer| member(pointer).or_else(|| Some((paths.holder(pointer)?, Reach::Pointee)));
                    for (n, (place, reach)) in given.filter_map(|(n, pointer)| Some((n, data((*pointer)?)?))) {
                        let records = records_behind(holds, point, n).filter(|_| reach == Reach::Itself);
                        records.for_each(|record| _ = members.entry(record).or_default().insert(place));
                        let done = mutation.use_by(callee, n);
                        if !done.synchronizes && !code.calls.from_node(function, point.1).iter().any(|&callee| holds.locks_any(callee)) {
                            let effect = if done.writes { Effect::Write } else { Effect::Read };
                            add((place, reach), Site { point, effect }, done.reads && done.writes);
                        }
                    }
                }
                _ => {}
            }
        }
    }
    // A record that is a member of one kind only is as generic as its owner.
    let only = |record: &&'a str| match Vec::from_iter(members.get(record)?)[..] {
        [Place::Field { record, .. }] => Some(record.as_str()),
        _ => None,
    };
    let is_generic = |uses: &Uses<'a>| {
        let outermost = std::iter::successors(uses.record(), only).take(members.len() + 1).last();
        outermost.and_then(|record| members.get(record)).is_some_and(|kinds| kinds.len() > 1)
    };
    found.into_values().filter(|uses| uses.writes().next().is_some()).map(|uses| Uses { is_generic: is_generic(&uses), ..uses }).collect()
}

/// The mutexes that a node's function holds, and has reached from the object whose field the node uses. Those in another
/// object count only at an update: a message points to its queue too, and the holder of that sets fields which the sender owns.
fn attached<'h>(holds: &'h Holds<'_>, field: &Place, point: Point, is_update: bool) -> impl Iterator<Item = &'h Address> {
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

/// The records as which a callee accesses one of its parameters.
fn records_behind<'a>(holds: &Holds<'a>, (function, node): Point, parameter: usize) -> impl Iterator<Item = &'a str> {
    let code = &holds.nesting.context.code;
    code.calls.from_node(function, node).iter().take(1).flat_map(move |&callee| {
        code.program.function(callee).pointers.behind.iter().filter_map(move |(place, pointer)| {
            let Place::Field { record, .. } = place else { return None };
            let path = holds.paths[callee.index()].path(*pointer);
            (path.root == Root::Parameter(parameter) && path.offsets.len() == 1).then_some(record.as_str())
        })
    })
}
