//! Atomic instructions: for updates of one scalar, and for *sequences* that check, update and reread it with nothing else between, as in
//! `if (n != MAX) n++`. The plan still describes the whole lock, as a fallback for modules in which the instruction cannot be generated.

use std::collections::BTreeSet;

use model::ids::NodeId;
use model::operation::Effect;
use model::pair::Rw;
use model::plan::{Key, Risk};
use model::program::{Access, NodeKind, Place};
use predictor::ordered::Gather;

use super::group::Group;
use crate::base::sets::Set;
use crate::claim::Part;
use crate::context::Context;
use crate::observed::code::{Point, Site};
use crate::observed::totals::Frontier;
use crate::policy::SCALAR_BYTES;
use crate::regions::region::{Region, measured};
use crate::sources::pairs::candidate::{Candidate, Unit};
use crate::sources::pairs::ruled;

/// Whether each region of a lock is one update of a scalar, and all its other accesses are single loads or stores. A deallocation
/// cannot come between the halves of one instruction, so it needs nothing.
pub(crate) fn is_atomic(context: &Context<'_>, group: &Group) -> bool {
    let mut accesses = group.usage.keys().filter(|&&point| !is_free(context, point));
    group.key != Key::Mutex
        && group.regions.iter().all(|region| is_update(context, region.frontier))
        && accesses.all(|&point| scalar(context, point).is_some_and(|access| !access.atomic))
}

/// The sequences of a lock, if it has nothing else but single loads and stores, and deallocations.
pub(crate) fn sequences(context: &Context<'_>, group: &Group) -> Option<Vec<Region>> {
    let is_plain = |point: Point| scalar(context, point).is_some_and(|access| !access.atomic) || is_free(context, point);
    if group.key == Key::Mutex || group.address.is_some() || !group.hoists.is_empty() || !group.accesses().all(is_plain) {
        return None;
    }
    let frontiers: BTreeSet<Frontier> = group.regions.iter().map(|region| region.frontier).gather();
    let mut joined: Vec<Frontier> = Vec::new();
    for &next in &frontiers {
        match joined.last_mut().filter(|last| last.function == next.function && last.tail >= next.head) {
            Some(last) => last.tail = last.tail.max(next.tail),
            None => joined.push(next),
        }
    }
    let ends: BTreeSet<Point> = frontiers.iter().flat_map(|one| [(one.function, one.head), (one.function, one.tail)]).gather();
    let is_forward = frontiers.iter().all(|frontier| frontier.head < frontier.tail);
    // A critical section of the program stores under a shared hold, which would become a load and a store of their own.
    let is_exclusive = |point: Point| {
        scalar(context, point).is_none_or(|access| !access.rw.writes()) || group.usage.get(&point).is_some_and(|usage| usage.exclusive)
    };
    joined
        .into_iter()
        .map(|frontier| sequence(context, frontier, &ends).filter(|own| is_forward && own.points().all(is_exclusive)))
        .collect()
}

/// The one path between two nodes, if it begins with a load, has a store, and has all the `ends` between them and no other access.
fn sequence(context: &Context<'_>, frontier: Frontier, ends: &BTreeSet<Point>) -> Option<Region> {
    let Frontier { function, head, tail } = frontier;
    let back = |&node: &NodeId| {
        if let [from] = context.code.flow(function).predecessors(node) { Some(*from).filter(|&from| from < node) } else { None }
    };
    let path: Vec<NodeId> = std::iter::successors(Some(tail), back).take_while(|&node| node >= head).collect();
    let nodes: Vec<Point> =
        path.iter().rev().map(|&node| (function, node)).filter(|&point| context.code.node(point).kind != NodeKind::Block).collect();
    let accesses = nodes.iter().map(|&point| scalar(context, point)).collect::<Option<Vec<_>>>()?;
    let first = accesses.first().filter(|first| first.rw == Rw::Read)?;
    let fits = nodes.iter().eq(ends.range((function, head)..=(function, tail)))
        && accesses.iter().all(|access| (&access.place, access.bytes) == (&first.place, first.bytes))
        && accesses.iter().any(|access| access.rw == Rw::Write);
    let interior: Set<NodeId> = path.into_iter().filter(|&node| node != head && node != tail).collect();
    fits.then(|| measured(context, frontier, interior))
}

/// Has a precaution that acquires within a sequence hold its lock over all of it, since the sequence takes effect at its head.
pub(crate) fn cover(context: &Context<'_>, precaution: &mut Group, sequence: &Region) {
    if sequence.points().any(|point| precaution.acquires(point)) {
        precaution.cover(context, Part { regions: vec![sequence.clone()], is_exclusive: true, ..Part::default() });
    }
}

/// Adds to each repair by atomic instructions the other updates of the same memory that ran among threads, with their candidates.
/// A plain one could overwrite an atomic one, even under a mutex. They are matched by global or field, not by observed conflicts: a test
/// that first inserts and then removes shows none between the two.
pub(crate) fn add_other_updates(context: &Context<'_>, atomic: &mut [Group], candidates: &mut Vec<Candidate>) {
    let mut known: BTreeSet<_> = atomic.iter().flat_map(|group| &group.regions).map(|region| region.frontier).gather();
    let place = |point| scalar(context, point).map(|access| (&access.place, access.bytes));
    for group in atomic {
        let places: BTreeSet<_> = group.accesses().filter_map(place).filter(|(place, _)| !matches!(place, Place::Pointer { .. })).gather();
        for (pair, counts) in &context.totals.pairs {
            let head = (pair.frontier.function, pair.frontier.head);
            let is_meant = place(head).is_some_and(|own| places.contains(&own)) && context.execution.at(head).threaded;
            if !is_meant || !is_update(context, pair.frontier) || !known.insert(pair.frontier) {
                continue;
            }
            let region = measured(context, pair.frontier, Set::default());
            let mut candidate = Candidate::new(Unit::Discipline, pair.frontier);
            candidate.add(context, [pair.first, pair.second], &Vec::from_iter(group.data.variables.keys().copied()), counts);
            (candidate.risk, candidate.region) = (Risk::Opportunity, Ok(region.clone()));
            ruled::apply(context, &mut candidate);
            if candidate.region.is_ok() {
                let accesses = vec![pair.first, pair.second];
                group.cover(context, Part { regions: vec![region], is_exclusive: true, accesses, ..Part::default() });
                group.candidates.push(candidates.len());
            }
            candidates.push(candidate);
        }
    }
}

/// Whether two nodes are a plain load of a scalar and, right after it, a store to the same place.
fn is_update(context: &Context<'_>, Frontier { function, head, tail }: Frontier) -> bool {
    let plain = |node| scalar(context, (function, node)).filter(|access| !access.atomic);
    let both = plain(head).zip(plain(tail)).filter(|_| context.code.node((function, head)).successors == [tail]);
    both.is_some_and(|(load, store)| {
        (load.rw, store.rw) == (Rw::Read, Rw::Write) && (&load.place, load.bytes) == (&store.place, store.bytes)
    })
}

pub(crate) fn is_free(context: &Context<'_>, point: Point) -> bool {
    context.totals.sites.contains_key(&Site { point, effect: Effect::Free }) || context.code.frees(point)
}

pub(crate) fn scalar<'a>(context: &Context<'a>, point: Point) -> Option<&'a Access> {
    let NodeKind::Access(access) = &context.code.node(point).kind else { return None };
    Some(access).filter(|access| access.bytes.is_some_and(|bytes| bytes <= SCALAR_BYTES))
}
