//! Chooses the region over which a function gets its missing lock: from its first to its last use of data that the lock guards.
//!
//! If the function never takes the lock, the region extends over later uses of the same objects, such as a signal, and of the pointers read
//! from them. If it only reads, or has critical sections of its own, the region spans no unrelated call that is slower than those the
//! program already makes under the lock. A callback that the program makes without a mutex ends the region, unless it is part of one
//! use or of a walk: an iterator would not survive the release.

use std::collections::BTreeSet;

use model::ids::{FunctionId, NodeId, PointerId};
use model::pointer::Flow;
use model::program::{NodeKind, Place};
use predictor::ordered::{Arrange, Gather};

use super::fault::Fault;
use crate::base::sets::{Set, closure};
use crate::claim::Part;
use crate::held::callbacks::{is_open_call, without_open_calls};
use crate::held::classes::MutexId;
use crate::held::guard::Held;
use crate::held::holds::Holds;
use crate::held::locking::Operation;
use crate::observed::code::Point;
use crate::observed::spans::Does;
use crate::observed::totals::Frontier;
use crate::policy::{HANDOVER_NS, LONGEST_REGION_NS};
use crate::regions::region::{Region, Span, bounded, measured, single};

/// The regions of one function, around its `uses`.
pub(super) fn extent(held: &Held<'_>, function: FunctionId, uses: &BTreeSet<Point>, fault: Fault) -> Vec<Region> {
    let context = held.holds.context;

    let times = held.points().map(|point| context.execution.at(point)).filter(|node| node.waits == 0.0).map(|node| node.time);
    let slowest = times.fold(HANDOVER_NS, f64::max);
    let is_quick = |point: Point| context.execution.at(point).time <= slowest;
    let mut points = uses.clone();
    let (only_reads, is_whole) = (fault == Fault::Accesses, !held.is_locked_by(function) && fault != Fault::HoldsAnother);
    if is_whole {
        let is_plain = |&point: &Point| {
            held.holds.steps(point).is_empty() && !held.is_locked_at(point) && (context.code.is_callback(point) || is_quick(point))
        };
        points.extend(later(held, function, uses).into_iter().filter(is_plain).filter(|&point| !is_open_call(held.holds, point)));
    }
    let is_alike = |point: Point| {
        let changes_order = fault == Fault::HoldsAnother && !held.holds.steps(point).is_empty();
        let is_step = is_whole && !only_reads;
        !held.has(point) && !changes_order && (points.contains(&point) || is_step || is_quick(point))
    };
    let mut regions = spanning(held.holds, &points, &is_alike);
    if is_whole {
        regions.extend(walks(held.holds, function, &points));
    }
    regions
}

/// The regions from a check to the locks that rely on it, over the paths that neither wait, lock nor make an open call.
pub(super) fn up_to_locks(holds: &Holds<'_>, (function, head): Point, locks: &[Point]) -> Vec<Region> {
    let context = holds.context;
    let ends = |&point: &Point| context.spans.has(point, Does::WAIT) || is_open_call(holds, point) || !holds.steps(point).is_empty();
    let barred: Set<NodeId> = context.code.points(function).filter(ends).map(|point| point.1).collect();
    let region = |&(_, tail): &Point| {
        Some(bounded(context, Frontier { function, head, tail }, context.code.flow(function).between(head, tail, &barred)?))
    };
    locks.iter().filter_map(region).filter(|region| region.length <= LONGEST_REGION_NS).collect()
}

/// The ways back to the start of each loop that goes on with what was read before it, as an iteration over a container does, or that
/// only scans an array.
fn walks(holds: &Holds<'_>, function: FunctionId, points: &BTreeSet<Point>) -> impl Iterator<Item = Region> {
    let context = holds.context;
    let (code, mut nodes) = (&context.code, Vec::from_iter(points.iter().map(|point| point.1)));
    nodes.arrange_by_key(|&node| code.flow(function).rank(node));
    let mut ways = Vec::new();
    let paths = &holds.paths[function.index()];
    let is_element = |node: NodeId| {
        let mut places = code.node((function, node)).accesses().iter().map(|access| &access.place);
        places.any(|place| matches!(place, Place::GlobalElement { .. })) || paths.used(node).any(|pointer| paths.is_element(pointer))
    };
    let scans = |header: NodeId, body: &Set<NodeId>| {
        context.code.is_counted((function, header))
            && body.iter().all(|node| code.call((function, node)).is_none())
            && nodes.iter().any(|&node| body.contains(node) && is_element(node))
    };
    let goes_on = |body: &Set<NodeId>| nodes.first().is_some_and(|&first| !body.contains(first));
    for (&header, body) in code.loops(function).iter().filter(|&(&header, body)| goes_on(body) || scans(header, body)) {
        let polls = body.iter().any(|node| context.spans.has((function, node), Does::ATOMIC));
        let own = || {
            nodes.iter().copied().filter(|&node| body.contains(node) && !polls && !context.spans.has((function, header), Does::WORK_LOOP))
        };
        ways.extend(own().next().into_iter().flat_map(|tail| own().map(move |head| Frontier { function, head, tail })));
    }
    ways.into_iter().filter_map(|way| Region::of(context, way, Span::OwnLoop).ok()).filter(|region| region.length <= LONGEST_REGION_NS)
}

/// The loads by which a function finds the objects of its `uses`, if it searches for them in a loop.
pub(super) fn search(holds: &Holds<'_>, function: FunctionId, uses: &BTreeSet<Point>) -> Vec<Point> {
    let (code, paths) = (&holds.context.code, &holds.paths[function.index()]);
    let flows = &code.program.function(function).pointers.flows;
    let sources = |pointer: PointerId| {
        flows.iter().filter_map(move |flow| match *flow {
            Flow::Copy { to, from } | Flow::Step { to, from, .. } | Flow::Load { to, from } if to == pointer => Some(from),
            _ => None,
        })
    };
    let leading = closure(uses.iter().flat_map(|point| paths.used(point.1)), sources);
    let is_link = |pointer| flows.iter().any(|flow| matches!(flow, Flow::Load { to, from } if *from == pointer && leading.contains(to)));
    let only_reads = |&point: &Point| matches!(&code.node(point).kind, NodeKind::Access(access) if !access.rw.writes() && !access.atomic);
    let loads = Vec::from_iter(code.points(function).filter(only_reads).filter(|point| paths.used(point.1).any(is_link)));
    let searches = |body: &Set<NodeId>| loads.iter().any(|load| body.contains(load.1)) && uses.iter().any(|point| !body.contains(point.1));
    if code.loops(function).values().any(searches) { loads } else { Vec::new() }
}

/// The nodes after `uses` that use the same objects, or what those point to.
fn later(held: &Held<'_>, function: FunctionId, uses: &BTreeSet<Point>) -> Vec<Point> {
    let (code, paths) = (&held.holds.context.code, &held.holds.paths[function.index()]);
    let users = paths.users(uses.iter().flat_map(|point| paths.used(point.1)).flat_map(|own| paths.with_object(own)), &|_, _| true);
    let flow = code.flow(function);
    let onward = |node| flow.successors(node).iter().copied().filter(move |&next| flow.rank(next) > flow.rank(node));
    let after = Set::closure(uses.iter().flat_map(|point| onward(point.1)), onward);
    users.into_iter().filter(|&node| after.contains(node)).map(|node| (function, node)).collect()
}

/// Where critical sections share a lock that stands in for their mutex: around their uses of its data.
pub(crate) fn shared_by(holds: &Holds<'_>, uses: &BTreeSet<Point>) -> Part {
    Part { regions: spanning(holds, uses, &|point| holds.is_locked(point)), ..Part::default() }
}

/// The critical sections of some mutexes around some nodes, each from its lock to one of its unlocks.
pub(crate) fn sections_around(holds: &Holds<'_>, points: &BTreeSet<Point>, is_meant: &dyn Fn(MutexId) -> bool) -> Vec<Region> {
    let context = holds.context;
    let begins = |point: Point| {
        let own = holds.at(point).filter(|(since, mutex)| since.index() != 0 && holds.classes.of_path(mutex).is_some_and(is_meant));
        own.map(move |&(since, _)| (point.0, since))
    };
    let mut found = Vec::new();
    for (function, head) in points.iter().copied().flat_map(begins).gather::<BTreeSet<Point>>() {
        let Some(within) = holds.sections(function).get(&head) else { continue };
        let unlocks = within.iter().filter(|&node| holds.steps((function, node)).iter().any(|step| step.0 == Operation::Unlock));
        let section = |tail| measured(context, Frontier { function, head, tail }, context.code.flow(function).inside(head, tail, within));
        found.extend(unlocks.map(section));
    }
    found
}

/// A region for each node that does not wait, and for each two of one function that only nodes of one kind lie between.
fn spanning(holds: &Holds<'_>, points: &BTreeSet<Point>, is_alike: &dyn Fn(Point) -> bool) -> Vec<Region> {
    let context = holds.context;
    let mut points: Vec<Point> = points.iter().copied().filter(|&point| !context.spans.has(point, Does::WAIT)).collect();
    points.arrange_by_key(|&(function, node)| (function, context.code.flow(function).rank(node)));
    let mut regions: Vec<Region> = points.iter().map(|&point| single(context, point)).collect();
    for own in points.chunk_by(|a, b| a.0 == b.0) {
        let (function, flow) = (own[0].0, context.code.flow(own[0].0));
        let between = |head: NodeId, tail: NodeId| {
            let region = Region::of(context, Frontier { function, head, tail }, Span::OverLoops).ok()?;
            without_open_calls(holds, region).filter(|region| region.points().all(is_alike))
        };
        for (n, &(_, tail)) in own.iter().enumerate() {
            // A region contains those from the nodes within it.
            let mut covered = Set::<NodeId>::default();
            let earlier = |node| flow.predecessors(node).iter().copied().filter(|&from| is_alike((function, from)));
            let near = Set::closure([tail], earlier);
            for &(_, head) in own[..n].iter().filter(|point| near.contains(point.1)) {
                if let Some(region) = (!covered.contains(head)).then(|| between(head, tail)).flatten() {
                    covered.unite(&region.interior);
                    regions.push(region);
                }
            }
        }
    }
    regions.retain(|region| region.length <= LONGEST_REGION_NS);
    regions
}
