//! Finds repairs that can be compare-and-swap loops: their pairs check, update and reread one scalar with nothing else between, as in
//! `if (n != MAX) n++`. The plan still describes the whole lock, as a fallback for modules in which the loop cannot be generated.

use std::collections::BTreeSet;

use model::ids::NodeId;
use model::pair::Rw;
use model::program::NodeKind;
use model::repair::Key;
use predictor::ordered::Gather;

use super::group::Group;
use super::mechanism::{is_free, scalar};
use crate::base::sets::Set;
use crate::context::Context;
use crate::observed::code::Point;
use crate::observed::totals::Frontier;
use crate::pairs::candidate::Region;
use crate::pairs::region::measured;

/// The sequences of a lock, if it has nothing else but single loads and stores, and deallocations.
pub(super) fn sequences(context: &Context<'_>, group: &Group) -> Option<Vec<Region>> {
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
pub(super) fn cover(context: &Context<'_>, precaution: &mut Group, sequence: &Region) {
    if sequence.points().any(|point| precaution.usage.get(&point).is_some_and(|usage| usage.acquires)) {
        precaution.add_region(context, sequence, |_| true);
        precaution.regions.push(sequence.clone());
    }
}
