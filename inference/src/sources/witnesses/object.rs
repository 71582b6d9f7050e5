//! Finds the object or slot in which the data of a witness lies. A witness on one kind of object shares no lock with one on another kind,
//! or on static data: a lock for both would have to serve the whole process.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::ids::FunctionId;
use model::program::Place;
use predictor::ordered::{Arrange, Gather};

use crate::base::sets::Set;
use crate::claim::Object;
use crate::held::holds::{Holds, callees};
use crate::held::paths::{Root, record_of};
use crate::observed::code::Point;
use crate::uses::row::Uses;

/// The record of the objects, if a witness at these `nodes` has no static data. It is the one that most `parties` work on.
pub(super) fn record<'a>(holds: &Holds<'a>, used: &[&Uses<'a>], nodes: &BTreeSet<Point>, parties: &[Vec<Point>]) -> Option<&'a str> {
    let code = &holds.context.code;
    let is_static =
        |point: &Point| code.call(*point).is_none() && code.node(*point).accesses().iter().any(|own| own.place.global().is_some());
    if nodes.iter().any(is_static) || used.iter().any(|uses| uses.record().is_none()) {
        return None;
    }
    let mut records = BTreeMap::<Point, BTreeSet<&'a str>>::new();
    for uses in used {
        let own = uses.points().filter(|point| nodes.contains(point) && !code.is_library(point.0));
        own.for_each(|point| records.entry(point).or_default().extend(uses.record()));
    }
    let repeated = used.iter().flat_map(|uses| uses.points()).filter(|&(function, node)| code.loop_around(function, node, node).is_some());
    let walkers = repeated.map(|point| point.0).filter(|&function| !code.is_library(function)).collect();
    let known = Known { holds, walkers, all: records.values().flatten().copied().gather(), records, nodes };
    let mut votes = BTreeMap::<&'a str, usize>::new();
    for record in parties.iter().filter_map(|party| known.subject(party.clone(), &mut Set::default())) {
        *votes.entry(record).or_default() += 1;
    }
    votes.into_iter().max_by_key(|&(_, votes)| votes).map(|(record, _)| record)
}

/// The nodes of a witness, and the records that have its data.
struct Known<'k, 'a> {
    holds: &'k Holds<'a>,
    nodes: &'k BTreeSet<Point>,
    records: BTreeMap<Point, BTreeSet<&'a str>>,
    all: BTreeSet<&'a str>,
    /// The functions that use such data in a loop.
    walkers: Set<FunctionId>,
}

impl<'a> Known<'_, 'a> {
    /// What some nodes of one function work on: its first parameter that has such data, as a container is given before its elements.
    /// The lock of one element cannot cover a walk, so for that any parameter will do. Failing that, what the first of them uses, itself or in a callee.
    fn subject(&self, mut points: Vec<Point>, seen: &mut Set<FunctionId>) -> Option<&'a str> {
        let (code, &(function, _)) = (&self.holds.context.code, points.first()?);
        let given = self.all.iter().filter_map(|&record| Some((*parameters(self.holds, function, record).first()?, record)));
        let records = code.program.function(function).pointers.behind.iter().filter_map(|(place, _)| record_of(place));
        let holder = records.filter(|_| self.walkers.contains(function));
        let holder = holder.filter_map(|record| Some((*parameters(self.holds, function, record).first()?, record)));
        points.arrange_by_key(|point| code.flow(function).rank(point.1));
        given.min().or_else(|| holder.min()).map(|(_, record)| record).or_else(|| {
            points.into_iter().find_map(|point| {
                let within = |callee: FunctionId| Vec::from_iter(code.points(callee).filter(|own| self.nodes.contains(own)));
                let own = self.records.get(&point).and_then(|records| records.first().copied());
                let mut callees = callees(self.holds.context, point).into_iter();
                own.or_else(|| callees.find_map(|callee| if seen.insert(callee) { self.subject(within(callee), seen) } else { None }))
            })
        })
    }
}

/// Those of a function's parameters in which it uses fields of a record.
pub(super) fn parameters(holds: &Holds<'_>, function: FunctionId, record: &str) -> BTreeSet<usize> {
    let fields = holds.context.code.program.function(function).pointers.behind.iter().filter(|(place, _)| record_of(place) == Some(record));
    let paths = fields.map(|&(_, pointer)| holds.paths[function.index()].path(pointer)).filter(|path| path.offsets.len() == 1);
    paths.filter_map(|path| if let Root::Parameter(number) = path.root { Some(number) } else { None }).gather()
}

/// An object of a record, for parties in these functions. One that is given a single such object works on that.
pub(super) fn of_record(holds: &Holds<'_>, record: &str, functions: BTreeSet<FunctionId>, inner: Option<BTreeSet<Point>>) -> Object {
    let users_of_several = functions.into_iter().filter(|&function| parameters(holds, function, record).len() != 1).gather();
    Object { address: Address::Field { record: record.to_owned(), offset: 0 }, users_of_several, inner }
}

/// A slot of an array, if that is the only static data, and the parties' `points` neither walk over it nor hand it to a callee.
pub(super) fn slot(holds: &Holds<'_>, used: &[&Uses<'_>], points: &BTreeSet<Point>) -> Option<Object> {
    let code = &holds.context.code;
    let statics = Vec::from_iter(used.iter().filter(|uses| uses.record().is_none()));
    let arrays = statics.iter().map(|uses| if let Place::GlobalElement { name, .. } = uses.place { Some(name) } else { None });
    let [Some(array)] = Vec::from_iter(arrays.gather::<BTreeSet<_>>())[..] else { return None };
    let is_single = |at @ (function, node): Point| code.call(at).is_none() && code.loop_around(function, node, node).is_none();
    statics.iter().flat_map(|uses| uses.points()).filter(|point| points.contains(point)).all(is_single).then(|| Object {
        address: Address::Element { array: array.clone(), offset: 0 },
        users_of_several: points.iter().map(|point| point.0).gather(),
        inner: None,
    })
}
