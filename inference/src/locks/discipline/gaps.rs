//! Critical sections that a function ends and at once begins again. To keep the mutex in between costs no more than to give it up.
//!
//! The code between them must be straight and call nothing. A gap that a loop passes without another release is left open: the loop may
//! wait for what other threads do in it. So is one in a section that the caller began, and one that passing runs show to be harmless.

use std::collections::BTreeSet;

use model::external::SyncOp;
use model::ids::{NodeId, PointerId};
use model::operation::Effect;
use model::pair::Mode;
use model::pointer::Flow;
use model::program::{NodeKind, Place};
use model::repair::{Key, Risk};

use super::holds::Holds;
use crate::base::sets::Set;
use crate::calls::program_lock::{LockStep, ProgramLockId};
use crate::context::Context;
use crate::locks::group::Group;
use crate::locks::mechanism::can_reserve;
use crate::locks::mutexes::lock_pointer;
use crate::locks::nesting::Nesting;
use crate::observed::code::{Point, Site};
use crate::observed::totals::Frontier;
use crate::pairs::candidate::{Candidate, Refusal, Region, Unit};
use crate::pairs::region::measured;
use crate::pairs::ruled;

/// A lock for the gaps of each function that no lock of `known` closes. Their candidates are added.
pub(crate) fn gaps(holds: &Holds<'_>, candidates: &mut Vec<Candidate>, known: &[Group]) -> Vec<Group> {
    let (nesting, context) = (holds.nesting, holds.nesting.context);
    let is_closed = |region: &Region| known.iter().any(|group| region.points().all(|point| group.usage.contains_key(&point)));
    let excused = candidates.iter().filter(|candidate| matches!(candidate.region, Err(Refusal::Excused(_))));
    let excused: Vec<Frontier> = excused.map(|candidate| candidate.frontier).collect();
    let is_excused = |&Region { frontier: gap, .. }: &Region| {
        let rank = |node| context.code.flow(gap.function).rank(node);
        excused.iter().any(|pair| pair.function == gap.function && rank(pair.head) <= rank(gap.head) && rank(gap.tail) <= rank(pair.tail))
    };
    let (mut groups, can_reserve) = (Vec::new(), can_reserve(context));
    for function in context.code.functions().filter(|_| can_reserve) {
        let mut group = Group { key: Key::Mutex, title: Some("a split critical section".to_owned()), ..Group::default() };
        for (lock, unlock) in nesting.locks.arriving[function.index()]
            .iter()
            .flat_map(|(&node, held)| held.keys().map(|&(lock, _)| (lock, (function, node))).collect::<BTreeSet<_>>())
        {
            for region in after(holds, lock, unlock).into_iter().filter(|region| !is_closed(region) && !is_excused(region)) {
                let mut candidate = Candidate::new(Unit::Discipline, region.frontier);
                (candidate.risk, candidate.region) = (Risk::Opportunity, Ok(region.clone()));
                ruled::apply(context, &mut candidate);
                if candidate.region.is_ok() {
                    group.add_access(context, Site { point: unlock, effect: Effect::Write });
                    group.add_region(context, &region, |_| true);
                    group.regions.push(region);
                    group.candidates.push(candidates.len());
                }
                candidates.push(candidate);
            }
        }
        groups.extend(Some(group).filter(|group| !group.regions.is_empty()));
    }
    groups
}

/// The regions from a node that unlocks to each that locks the same mutex again.
fn after(holds: &Holds<'_>, lock: ProgramLockId, unlock @ (function, head): Point) -> Vec<Region> {
    let (nesting, context) = (holds.nesting, holds.nesting.context);
    if !holds.releases(lock, unlock) || !holds.has(lock, unlock) || !context.execution.at(unlock).threaded {
        return Vec::new();
    }
    let (code, flow) = (&context.code, context.code.flow(function));
    let (straight, reached) = ends(context, unlock);
    let relocks = reached.iter().filter(|&tail| takes(nesting, lock, (function, tail)) && is_same(context, unlock, (function, tail)));
    // Other threads get the mutex at a wait, and after an unlock that has no gap.
    let lets_in = |point: Point| {
        let has_gap = || ends(context, point).1.iter().any(|next| takes(nesting, lock, (function, next)));
        code.call(point).is_some_and(|call| matches!(call.sync, Some((SyncOp::Wait, _)))) || (holds.releases(lock, point) && !has_gap())
    };
    let open: Set<NodeId> = code.points(function).filter(|&point| lets_in(point)).map(|point| point.1).collect();
    let regions = relocks.filter(|&tail| flow.between(tail, head, &open).is_none()).map(|tail| {
        let interior = flow.inside(head, tail, &straight);
        let next = interior.iter().chain([head]).flat_map(|node| flow.successors(node)).copied();
        let ends_at: Set<NodeId> = next.filter(|&node| node != tail && !interior.contains(node)).collect();
        Region { ends_at: ends_at.iter().collect(), ..measured(context, Frontier { function, head, tail }, interior) }
    });
    regions.collect()
}

/// The straight code after a node, and the nodes at which that ends.
fn ends(context: &Context<'_>, (function, from): Point) -> (Set<NodeId>, Set<NodeId>) {
    let code = &context.code;
    let is_straight = |node: NodeId| match &code.node((function, node)).kind {
        NodeKind::Access(access) => !access.atomic,
        kind => *kind == NodeKind::Block && !code.loops(function).contains_key(&node),
    };
    let (mut work, mut reached) = (vec![from], Set::<NodeId>::default());
    while let Some(node) = work.pop() {
        work.extend(code.flow(function).successors(node).iter().filter(|&&next| reached.insert(next) && is_straight(next)));
    }
    (reached.iter().filter(|&node| is_straight(node)).collect(), reached.iter().filter(|&node| !is_straight(node)).collect())
}

/// Whether a node waits for the lock and returns with it.
fn takes(nesting: &Nesting<'_>, lock: ProgramLockId, (function, node): Point) -> bool {
    let (locks, code) = (nesting.locks, &nesting.context.code);
    let is_take = |steps: &Vec<LockStep>| steps[..] == [LockStep::Take(lock, Mode::X)];
    match (locks.steps[function.index()].get(&node), code.calls.from_node(function, node)) {
        (Some(steps), _) => is_take(steps),
        // A function that does nothing else may find the mutex by itself, as that of a stripe does.
        (None, &[callee]) => {
            let calls = Vec::from_iter(code.points(callee).filter(|&point| code.call(point).is_some()));
            matches!(calls[..], [(_, only)] if locks.steps[callee.index()].get(&only).is_some_and(is_take))
        }
        _ => false,
    }
}

/// Whether two calls on one class of locks compute their lock's address in the same way.
fn is_same(context: &Context<'_>, one: Point, other: Point) -> bool {
    let pointers = &context.code.program.function(one.0).pointers;
    let path = |point: Point| {
        let back = |&(pointer, _): &(PointerId, Option<i64>)| {
            pointers.flows.iter().find_map(|flow| match *flow {
                Flow::Step { to, from, bytes } if to == pointer => Some((from, Some(bytes))),
                Flow::Load { to, from } if to == pointer => Some((from, None)),
                _ => None,
            })
        };
        let first = lock_pointer(context, point).map(|pointer| (pointer, Some(0)));
        let steps: Vec<_> = std::iter::successors(first, back).take(pointers.flows.len() + 1).collect();
        (steps.last().map(|step| step.0), steps.into_iter().map(|step| step.1).filter(|&step| step != Some(0)).collect::<Vec<_>>())
    };
    let is_named = context.code.call(one).and_then(|call| call.sync.as_ref()?.1.first()).is_some_and(Place::is_single_instance);
    let (one, other) = (path(one), path(other));
    one == other || (is_named && (one.0.is_none() || other.0.is_none()))
}
