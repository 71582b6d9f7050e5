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
use crate::sources::discipline::uses::Uses;

/// The record of the objects, if a witness at these `nodes` has no static data. It is the one that most `parties` begin with, or are given.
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
    let mut votes = BTreeMap::<&'a str, usize>::new();
    for party in parties {
        for record in first(holds, (&records, nodes), party.clone(), &mut Set::default()).into_iter().flatten() {
            *votes.entry(record).or_default() += 1;
        }
    }
    let is_given = |record, party: &[Point]| party.first().is_some_and(|at| roots(holds, at.0, record).iter().any(is_parameter));
    let score = |&(record, votes): &(&'a str, usize)| votes + parties.iter().filter(|party| is_given(record, party)).count();
    votes.into_iter().max_by_key(score).map(|(record, _)| record)
}

/// The records that the first of some nodes of one function uses, itself or in a callee.
fn first<'r, 'a>(
    holds: &Holds<'_>,
    known @ (records, nodes): (&'r BTreeMap<Point, BTreeSet<&'a str>>, &BTreeSet<Point>),
    mut points: Vec<Point>,
    seen: &mut Set<FunctionId>,
) -> Option<&'r BTreeSet<&'a str>> {
    let code = &holds.context.code;
    points.arrange_by_key(|point| code.flow(point.0).rank(point.1));
    points.into_iter().find_map(|point| {
        records.get(&point).or_else(|| {
            let within = |callee| code.points(callee).filter(|own| nodes.contains(own)).collect();
            callees(holds.context, point)
                .into_iter()
                .find_map(|callee| seen.insert(callee).then(|| first(holds, known, within(callee), seen))?)
        })
    })
}

/// Where the objects of a record come from that a function uses, each with the offsets of the pointers on the way.
fn roots(holds: &Holds<'_>, function: FunctionId, record: &str) -> BTreeSet<(Root, Vec<i64>)> {
    let fields = holds.context.code.program.function(function).pointers.behind.iter().filter(|(place, _)| record_of(place) == Some(record));
    let paths = fields.map(|&(_, pointer)| holds.paths[function.index()].path(pointer));
    paths.map(|path| (path.root, path.offsets.split_last().map_or_else(Vec::new, |(_, loads)| loads.to_vec()))).gather()
}

fn is_parameter((root, loads): &(Root, Vec<i64>)) -> bool {
    matches!(root, Root::Parameter(_)) && loads.is_empty()
}

/// An object of a record, for parties in these functions.
pub(super) fn of_record(holds: &Holds<'_>, record: &str, functions: BTreeSet<FunctionId>, inner: Option<BTreeSet<Point>>) -> Object {
    let users_of_several = functions
        .into_iter()
        .filter(|&function| !matches!(Vec::from_iter(&roots(holds, function, record))[..], [only] if is_parameter(only)));
    Object { address: Address::Field { record: record.to_owned(), offset: 0 }, users_of_several: users_of_several.gather(), inner }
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
