//! Decides where each function acquires and releases one lock, by the path-sensitive rules of `crate::place`.
//!
//! Regions that touch all use the strongest mode that any of them, or a call in them, needs. This avoids upgrading a read lock, which could
//! deadlock: a thread that upgrades while holding a program mutex may wait for a reader that wants that mutex.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use model::evidence::Evidence;
use model::ids::{FunctionId, NodeId};
use model::pair::Mode;
use model::plan::Key;
use predictor::ordered::Gather;

use super::nesting::Nesting;
use crate::base::sets::Set;
use crate::config::Optimization;
use crate::context::Context;
use crate::mechanism::group::Group;
use crate::observed::code::Point;
use crate::observed::spans::Does;
use crate::place::constraint::{Constraint, Constraints, Origin};
use crate::place::operation::{BetweenWrites, Demand, Placement, place};
use crate::regions::region::Region;

/// Places one lock.
pub(crate) fn placements(nesting @ Nesting { context, .. }: &Nesting<'_>, group: &Group) -> BTreeMap<FunctionId, Placement> {
    let pairs = group.regions.iter().map(|region| (region, Origin::Pair));
    let regions: Vec<(&Region, Origin)> = pairs.chain(group.hoists.iter().map(|region| (region, Origin::Hoist))).collect();
    let exclusive = LazyCell::new(|| exclusive_points(nesting, group));
    let mode = |point: &Point| {
        if group.usage.get(point).is_some_and(|usage| usage.exclusive) || exclusive.contains(point) { Mode::X } else { Mode::R }
    };
    let mut functions: BTreeMap<FunctionId, (Vec<Constraint>, BTreeMap<NodeId, Mode>)> = BTreeMap::new();
    for &(Region { frontier, interior, .. }, origin) in &regions {
        let mode = mode(&(frontier.function, frontier.head));
        let constraint = Constraint { head: frontier.head, tail: frontier.tail, mode, origin, interior: interior.clone() };
        let (list, _) = functions.entry(frontier.function).or_default();
        list.extend((!list.contains(&constraint)).then_some(constraint));
    }
    if group.key == Key::Type {
        for (&function, (list, _)) in &mut functions {
            let entries: Vec<Constraint> = list.iter().filter_map(|constraint| before_loop(context, function, constraint)).collect();
            list.extend(entries);
        }
    }
    // Outside a region there is no mutex to keep.
    for (point, _) in group.usage.iter().filter(|(_, usage)| usage.accesses && !group.only_keeps()) {
        functions.entry(point.0).or_default().1.insert(point.1, mode(point));
    }
    // The few recordings of a load do not show which input or output waits.
    let is_of_load = group.evidence.contains(&Evidence::Witness) && context.target.witnesses.iter().any(|witness| witness.is_of_load);
    let waits = if is_of_load { Does::WAITED | Does::STREAM } else { Does::WAITED };
    functions.into_iter().map(|(function, (list, accesses))| (function, in_function(context, function, list, &accesses, waits))).gather()
}

/// Begins a hold that lasts through a loop before that loop, so that no iteration has to acquire. The lock order stays as it is.
fn before_loop(context: &Context<'_>, function: FunctionId, constraint: &Constraint) -> Option<Constraint> {
    let (flow, tail) = (context.code.flow(function), constraint.head);
    let (header, body) = context.code.loop_around(function, tail, tail).filter(|(header, _)| constraint.interior.contains(*header))?;
    let head = flow.predecessors(header).iter().copied().find(|&from| !body.contains(from))?;
    let interior: Set<NodeId> = body.iter().filter(|&node| node != tail && constraint.covers(node)).collect();
    let synchronizes = interior.iter().any(|node| context.code.call((function, node)).is_some_and(|call| call.sync.is_some()));
    (context.code.call((function, head)).is_none() && !synchronizes).then_some(Constraint { head, tail, interior, ..*constraint })
}

/// The nodes that run under an exclusive hold, or call code that takes one.
pub(super) fn exclusive_points(nesting: &Nesting<'_>, group: &Group) -> BTreeSet<Point> {
    let mut exclusive: BTreeSet<Point> = group.usage.iter().filter(|(_, usage)| usage.exclusive).map(|(point, _)| *point).gather();
    let mut shared: Vec<&Region> = group.regions.iter().chain(&group.hoists).collect();
    loop {
        let before = shared.len();
        exclusive.extend(nesting.with_callers(exclusive.iter().copied()));
        shared.retain(|region| {
            let is_shared = !region.points().any(|point| exclusive.contains(&point));
            exclusive.extend(region.points().filter(|_| !is_shared));
            is_shared
        });
        if shared.len() == before {
            return exclusive;
        }
    }
}

fn in_function(
    context: &Context<'_>,
    function: FunctionId,
    mut list: Vec<Constraint>,
    accesses: &BTreeMap<NodeId, Mode>,
    waiting: Does,
) -> Placement {
    let mut optimizations = context.options.config.optimizations;
    let waits = |node: NodeId| context.spans.has((function, node), waiting);
    // A wait ends the hold, so where one was observed every later access and head acquires again.
    if list.iter().any(|constraint| waits(constraint.head) || waits(constraint.tail) || constraint.interior.iter().any(waits)) {
        optimizations = optimizations.without([Optimization::Acquisitions]);
        list.extend(accesses.iter().map(|(&head, &mode)| Constraint {
            head,
            tail: head,
            mode,
            origin: Origin::Pair,
            interior: Set::default(),
        }));
    }
    let constraints = &Constraints { list };
    let (flow, calls) = (context.code.flow(function), &BTreeMap::new());
    place(&Demand { flow, constraints, accesses, calls, between_writes: BetweenWrites::Nobody, optimizations }, &BTreeSet::new())
}
