//! Lets a repair lock one of the program's mutexes, or an object's start address, instead of the accessed address.
//!
//! Only the compiler passes see types and data flow, so they are asked at which accesses that address can be computed.

use std::collections::BTreeSet;

use model::address::Address;
use model::ids::PointerId;
use model::pointer::{Flow, Pointers};
use model::program::{NodeKind, Place};
use model::repair::Key;
use predictor::ordered::Gather;

use super::discipline::Holds;
use super::forgotten::Forgotten;
use super::group::Group;
use super::mechanism::crosses_mutex;
use super::nesting::Nesting;
use crate::context::Context;
use crate::locate::Sought;
use crate::observed::code::Point;
use crate::pairs::candidate::{Candidate, Unit};

/// Gives each lock the program's own mutex if that fits, or else makes one by object of a lock by type on the fields of one object.
pub(super) fn addressed(nesting: &Nesting<'_>, holds: &Holds<'_>, candidates: &[Candidate], groups: Vec<Group>) -> Vec<Group> {
    let context = nesting.context;
    let ways: Vec<_> =
        groups.iter().map(|group| (Forgotten::all(nesting, holds, candidates, group), one_object(context, candidates, group))).collect();
    let mut wanted: BTreeSet<(Key, &Address, Point)> = BTreeSet::new();
    for (group, (mutexes, object)) in groups.iter().zip(&ways) {
        wanted.extend(mutexes.iter().flat_map(|way| way.places().into_iter().map(|point| (Key::Mutex, &way.address, point))));
        wanted.extend(object.iter().flat_map(|address| group.accesses().map(move |point| (Key::Object, address, point))));
    }
    let sought = |&(by, address, (function, node)): &(Key, &Address, Point)| Sought {
        by,
        address: address.clone(),
        function: context.code.program.function(function).key,
        node,
    };
    let answers = if wanted.is_empty() { Vec::new() } else { (context.locator)(&wanted.iter().map(sought).collect::<Vec<_>>()) };
    let found: BTreeSet<_> = wanted.into_iter().zip(answers).filter_map(|(question, is_found)| is_found.then_some(question)).gather();
    let best = |(group, (mutexes, object)): (&Group, &(Vec<Forgotten<'_>>, Option<Address>))| {
        let by_mutex = mutexes.iter().find_map(|way| way.lock(&|point| found.contains(&(Key::Mutex, &way.address, point))));
        let object = object.clone().filter(|address| group.accesses().all(|point| found.contains(&(Key::Object, address, point))));
        by_mutex.unwrap_or_else(|| Group { key: if object.is_some() { Key::Object } else { group.key }, address: object, ..group.clone() })
    };
    groups.iter().zip(&ways).map(best).collect()
}

/// The start of the record, if a lock by type has only fields of one, and each of its pairs stays within one object.
fn one_object(context: &Context<'_>, candidates: &[Candidate], group: &Group) -> Option<Address> {
    let record = |point: Point| {
        let place =
            if let NodeKind::Access(access) = &context.code.node(point).kind { &access.place } else { context.operands.receiver(point)? };
        if let Place::Field { record, .. } = place { Some(record) } else { None }
    };
    let [Some(record)] = Vec::from_iter(group.accesses().map(record).gather::<BTreeSet<_>>())[..] else { return None };
    let fits = |candidate: &Candidate| match candidate.unit {
        Unit::Walk | Unit::Constraint | Unit::Discipline => false,
        _ if crosses_mutex(context, candidate) => false,
        Unit::Link => has_one_object(context, candidate, record),
        Unit::Address | Unit::Call => true,
    };
    let is_fit = group.key == Key::Type && group.candidates.iter().all(|&n| fits(&candidates[n]));
    is_fit.then(|| Address::Field { record: record.clone(), offset: 0 })
}

/// Whether a pair lies in a function that reaches the fields of this record through one pointer only.
fn has_one_object(context: &Context<'_>, candidate: &Candidate, record: &str) -> bool {
    let (function, pointers) = (candidate.frontier.function, &context.code.program.function(candidate.frontier.function).pointers);
    let fields = pointers.behind.iter().filter(|(place, _)| matches!(place, Place::Field { record: own, .. } if own == record));
    let roots: BTreeSet<_> = fields.map(|&(_, field)| within(pointers, field).map_or(field, |(base, _)| base)).gather();
    roots.len() == 1 && candidate.sites().all(|site| site.point.0 == function)
}

/// The object that a pointer is a field of, and the field's offset.
fn within(pointers: &Pointers, field: PointerId) -> Option<(PointerId, u64)> {
    let step = |&(pointer, offset): &(PointerId, i64)| {
        let back =
            |flow: &Flow| if let Flow::Step { to, from, bytes } = *flow { (to == pointer).then_some((from, offset + bytes)) } else { None };
        pointers.flows.iter().find_map(back)
    };
    let (base, offset) = std::iter::successors(step(&(field, 0)), step).take(pointers.flows.len()).last()?;
    Some((base, u64::try_from(offset).ok()?))
}
