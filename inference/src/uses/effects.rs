//! The globals and fields that each node of a function reads and writes.
//!
//! A call that is given a member, as in `append(&queue->jobs, job)`, uses that member. `insert(store->tree, key)` and `table->slots[n]` use
//! what the field points to.

use std::collections::{BTreeMap, BTreeSet};

use model::external::is_of_libraries;
use model::ids::{FunctionId, NodeId, PointerId};
use model::operation::{Effect, is_standard_library};
use model::pair::Rw;
use model::program::{Access, Node, Place};
use predictor::ordered::{Arrange, Gather, set_of};

use crate::base::sets::Set;
use crate::held::holds::{Holds, callees};
use crate::held::paths::owner;
use crate::observed::code::{Point, Site};
use crate::observed::mutation::{Mutation, Use};

/// Whether the memory is a global or a field, or what that points to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reach<'a> {
    Itself,
    Pointee,
    /// One field of what a global points to, or a field of an object that has a mutex. The record of that field has none.
    Member(&'a Place),
}

pub(super) type Datum<'a> = (&'a Place, Reach<'a>);

/// Remembers what callees do with their arguments.
pub(super) struct Effects<'h, 'a> {
    holds: &'h Holds<'a>,
    /// The records that have a mutex.
    owners: BTreeSet<&'h str>,
    own: Mutation<'a>,
    library: Mutation<'a>,
}

impl<'h, 'a> Effects<'h, 'a> {
    pub(super) fn new(holds: &'h Holds<'a>) -> Self {
        let program = holds.context.code.program;
        Self {
            holds,
            owners: holds.classes.used().filter_map(|id| owner(&holds.classes.get(id).name)).gather(),
            own: Mutation::of_own_code(program),
            library: Mutation::of(program),
        }
    }

    /// Those of one function. A write is an update if the function has read what was there before, which initialization does not.
    pub(super) fn of(&mut self, function: FunctionId) -> Vec<(Point, Datum<'a>, Rw)> {
        let (holds, code) = (self.holds, &self.holds.context.code);
        let is_plain = |&point: &Point| holds.steps(point).is_empty() && code.call(point).is_none_or(|call| call.sync.is_none());
        let mut points = Vec::from_iter(code.points(function).filter(|&point| holds.has_rivals(point)).filter(is_plain));
        points.arrange_by_key(|point| code.flow(function).rank(point.1));
        let (mut found, mut read, mut written) = (Vec::new(), BTreeSet::new(), BTreeMap::<Datum<'a>, Set<NodeId>>::new());
        for point in points {
            for access in code.node(point).accesses().iter().filter(|access| !access.atomic || access.rw != Rw::Update) {
                for datum in self.accessed(function, access) {
                    let rw = if access.rw.writes() && read.contains(&datum) { Rw::Update } else { access.rw };
                    // An atomic access needs no lock by itself, but a load and then a store do, unless one thread owns the object.
                    let is_shared = datum.0.is_single_instance() || self.has_mutex(datum.0);
                    found.extend((!access.atomic || (rw == Rw::Update && is_shared)).then_some((point, datum, rw)));
                    let stores = written.entry(datum).or_default();
                    if access.rw.writes() {
                        stores.insert(point.1);
                    } else if stores.is_empty()
                        || read.contains(&datum)
                        || code.flow(function).between(NodeId(0), point.1, stores).is_some()
                    {
                        read.insert(datum);
                    }
                }
            }
            for (position, &argument) in holds.paths[function.index()].arguments(code.node(point).site).iter().enumerate() {
                let Some(datum) = argument.and_then(|pointer| self.given(function, pointer)) else { continue };
                found.extend(self.by_callee(point, position, datum.1).map(|rw| (point, datum, rw)));
            }
        }
        found
    }

    fn accessed(&self, function: FunctionId, access: &'a Access) -> Vec<Datum<'a>> {
        let (paths, place) = (&self.holds.paths[function.index()], &access.place);
        let mut pointers = paths.pointers_to(place);
        if matches!(place, Place::Pointer { .. }) {
            return Vec::from_iter(pointers.find_map(|pointer| self.given(function, paths.origins.object(pointer))));
        }
        let holders = set_of(pointers.map(|pointer| paths.holder(paths.origins.object(pointer))));
        let is_outer =
            |holder: &&Place| holders.len() == 1 && !self.has_mutex(place) && (holder.is_single_instance() || self.has_mutex(holder));
        let member = holders.first().copied().flatten().filter(is_outer).map(|holder| (holder, Reach::Member(place)));
        [(place, Reach::Itself)].into_iter().chain(member).collect()
    }

    fn has_mutex(&self, place: &Place) -> bool {
        matches!(place, Place::Field { record, .. } if self.owners.contains(record.as_str()))
    }

    fn given(&self, function: FunctionId, pointer: PointerId) -> Option<Datum<'a>> {
        let paths = &self.holds.paths[function.index()];
        paths.place(pointer).map(|place| (place, Reach::Itself)).or_else(|| Some((paths.holder(pointer)?, Reach::Pointee)))
    }

    /// What a call does to the object that is one of its arguments, unless it sees to the synchronization itself.
    fn by_callee(&mut self, point: Point, position: usize, reach: Reach<'a>) -> Option<Rw> {
        let (holds, context) = (self.holds, self.holds.context);
        let changing = |writes: bool| if writes { Rw::Update } else { Rw::Read };
        match context.code.callee(point) {
            Some(name) if is_standard_library(name) => {
                let done = self.library.use_by(name, position);
                (reach == Reach::Itself || (position == 0 && !done.synchronizes)).then(|| changing(done.writes))
            }
            Some(name) if is_of_libraries(name) && !context.code.calls.is_defined(name) => None,
            // The recorder has compared the object before and after the call.
            Some(name) if !context.code.calls.is_defined(name) => {
                (position == 0).then(|| changing(context.totals.sites.contains_key(&Site { point, effect: Effect::Write })))
            }
            _ => {
                let targets =
                    Some(callees(context, point)).filter(|all| !all.is_empty() && !all.iter().any(|&one| holds.locks_any(one)))?;
                let all: Vec<Use> = targets.iter().map(|&one| self.own.use_in(context.code.program.function(one), position)).collect();
                // To unlink an element, a callee reads only that, and writes the list.
                let mut accesses = targets.iter().flat_map(|&one| &context.code.program.function(one).nodes).flat_map(Node::accesses);
                let rw = match (
                    all.iter().any(|done| done.reads) || accesses.any(|access| !access.rw.writes()),
                    all.iter().any(|done| done.writes),
                ) {
                    (false, true) => Rw::Write,
                    (_, writes) => changing(writes),
                };
                all.iter().all(|done| !done.synchronizes).then_some(rw)
            }
        }
    }
}
