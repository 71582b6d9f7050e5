//! Closes *gaps*, where a function unlocks a mutex and at once locks it again. Holding it throughout costs no more than releasing it.
//!
//! A gap must be straight-line code that calls only accessors. It stays open if it is a loop's only release, since the loop may be waiting
//! for other threads; if the caller began the critical section; or if passing runs show it to be harmless.
//!
//! Two gaps do not violate the locking discipline: releasing a read lock to take the write lock, and a path that skips optional unlocked
//! work, as in `unlock(); if (callback) callback(); lock();`.

use std::collections::BTreeMap;

use model::evidence::Evidence;
use model::external::SyncOp;
use model::ids::NodeId;
use model::operation::Effect;
use model::repair::{Key, Risk};

use super::holds::{Holds, Operation, straight};
use super::paths::{Path, lock_pointer};
use crate::base::sets::Set;
use crate::evidence::class;
use crate::locks::group::Group;
use crate::locks::mechanism::can_reserve;
use crate::observed::code::{Point, Site};
use crate::observed::totals::Frontier;
use crate::pairs::candidate::{Candidate, Refusal, Region, Unit};
use crate::pairs::region::{measured, single};
use crate::pairs::ruled;

/// A lock for the gaps of each function that no lock of `known` closes. Their candidates are added.
pub(crate) fn gaps(holds: &Holds<'_>, candidates: &mut Vec<Candidate>, known: &[Group]) -> Vec<Group> {
    let context = holds.nesting.context;
    let is_closed = |region: &Region| known.iter().any(|group| region.points().all(|point| group.usage.contains_key(&point)));
    let excused = candidates.iter().filter(|candidate| matches!(candidate.region, Err(Refusal::Excused(_))));
    let excused: Vec<Frontier> = excused.map(|candidate| candidate.frontier).collect();
    let is_excused = |&Region { frontier: gap, .. }: &Region| {
        let rank = |node| context.code.flow(gap.function).rank(node);
        excused.iter().any(|pair| pair.function == gap.function && rank(pair.head) <= rank(gap.head) && rank(gap.tail) <= rank(pair.tail))
    };
    let (code, mut groups, can_reserve) = (&context.code, Vec::new(), can_reserve(context));
    for function in code.functions() {
        let new = |key| Group { key, title: Some("a split critical section".to_owned()), ..Group::default() };
        let mut own = BTreeMap::new();
        for unlock in code.points(function) {
            let [(Operation::Unlock, mutex)] = holds.steps(unlock) else { continue };
            let regions = after(holds, mutex, unlock);
            let key = match mutex.name {
                _ if regions.is_empty() => continue,
                _ if can_reserve && holds.is_reservable(unlock) => Key::Mutex,
                // After such a wait the lock would come after the mutex, in a cycle that the runtime does not see.
                Some(_) if code.points(function).any(|point| holds.waits_unseen(point)) => continue,
                Some(_) => Key::Type,
                None => continue,
            };
            for region in regions.into_iter().filter(|region| !is_closed(region) && !is_excused(region)) {
                let mut candidate = Candidate::new(Unit::Discipline, region.frontier);
                (candidate.risk, candidate.region) = (Risk::Opportunity, Ok(region.clone()));
                ruled::apply(context, &mut candidate);
                if candidate.region.is_ok() {
                    let evidence = candidate.demonstration().unwrap_or(Evidence::Break);
                    let group = own.entry((class([evidence]), key)).or_insert_with(|| new(key));
                    group.evidence.insert(evidence);
                    close(holds, group, mutex, region);
                    group.candidates.push(candidates.len());
                }
                candidates.push(candidate);
            }
        }
        groups.extend(own.into_values());
    }
    groups
}

/// Adds a gap to a lock. One by type is exclusive there, and shared while any function locks a mutex of that name.
/// Between two read locks it is shared, and exclusive while a writer locks.
fn close(holds: &Holds<'_>, group: &mut Group, mutex: &Path, gap: Region) {
    let (context, Frontier { function, head, tail }) = (holds.nesting.context, gap.frontier);
    let reads = shares(holds, (function, tail));
    group.add_region(context, &gap, |_| !reads);
    group.regions.push(gap);
    let Some(guard) = mutex.name.as_ref().filter(|_| group.key == Key::Type) else {
        return group.add_access(context, Site { point: (function, head), effect: Effect::Write });
    };
    for other in context.code.functions() {
        for (node, _) in
            holds.operations(other, guard).filter(|&(_, operation)| operation.acquires() && !(reads && operation == Operation::Share))
        {
            let region = single(context, (other, node));
            group.add_region(context, &region, |_| reads);
            group.regions.push(region);
        }
    }
}

fn shares(holds: &Holds<'_>, point: Point) -> bool {
    holds.steps(point).iter().any(|step| step.0 == Operation::Share)
}

/// The regions from a node that unlocks to each that locks the same mutex again.
pub(super) fn after(holds: &Holds<'_>, mutex: &Path, unlock @ (function, head): Point) -> Vec<Region> {
    let context = holds.nesting.context;
    let is_shared = |node: NodeId| shares(holds, (function, node));
    let begins = Vec::from_iter(holds.at(unlock).filter(|(since, held)| since.index() != 0 && held.is(mutex)).map(|hold| hold.0));
    if begins.is_empty() || !holds.ends_with_unlock(unlock, &mut Set::default()) || !context.execution.may_have_rivals(unlock) {
        return Vec::new();
    }
    let (code, flow) = (&context.code, context.code.flow(function));
    let does = |wanted: Operation, node: NodeId| matches!(holds.steps((function, node)), [(operation, own)] if *operation == wanted && own.is(mutex));
    // A wrapper may first try the mutex, or count its calls.
    let relocks = |node: NodeId| {
        let steps = holds.steps((function, node));
        let is_same = !steps.is_empty() && steps.iter().all(|(operation, own)| operation.acquires() && own.is(mutex));
        let begins_alike = |&since: &NodeId| code.callee((function, since)) == code.callee((function, node));
        is_same && begins.iter().any(|since| is_shared(*since) == is_shared(node) && (does(Operation::Lock, node) || begins_alike(since)))
    };
    let (between, reached) = straight(holds, unlock);
    // Other threads get the mutex at a wait, and after an unlock that has no gap.
    let lets_in = |point: Point| {
        let has_gap = || straight(holds, point).1.iter().any(relocks);
        code.call(point).is_some_and(|call| matches!(call.sync, Some((SyncOp::Wait, _))))
            || (does(Operation::Unlock, point.1) && !has_gap())
    };
    // Two elements of an array are taken to be one mutex if the runs used some memory in both sections.
    let is_element = lock_pointer(context, unlock).is_some_and(|pointer| holds.paths[function.index()].is_element(pointer));
    let shares_memory = |tail: NodeId| {
        let is_in = |since: Option<NodeId>, node| {
            holds.at((function, node)).any(|hold| hold.1.is(mutex) && since.is_none_or(|since| hold.0 == since))
        };
        let mut pairs = context.totals.pairs.keys().filter(|pair| pair.frontier.function == function && pair.second.effect.writes());
        pairs.any(|pair| {
            is_in(Some(tail), pair.frontier.tail) && is_in(None, pair.frontier.head) && flow.rank(pair.frontier.head) < flow.rank(head)
        })
    };
    let is_gap = |tail: NodeId| relocks(tail) && !is_for_work(holds, mutex, Frontier { function, head, tail }, &between);
    let tails = Vec::from_iter(reached.iter().filter(|&tail| is_gap(tail) && (!is_element || shares_memory(tail))));
    let open: Set<NodeId> = code.points(function).filter(|&point| !tails.is_empty() && lets_in(point)).map(|point| point.1).collect();
    let regions = tails.into_iter().filter(|&tail| flow.between(tail, head, &open).is_none()).map(|tail| {
        let interior = flow.inside(head, tail, &between);
        let next = interior.iter().chain([head]).flat_map(|node| flow.successors(node)).copied();
        let ends_at: Set<NodeId> = next.filter(|&node| node != tail && !interior.contains(node)).collect();
        Region { ends_at: ends_at.iter().collect(), ..measured(context, Frontier { function, head, tail }, interior) }
    });
    regions.collect()
}

/// Whether another way from an unlock to a lock leaves the `straight` code. If runs passed the unlock and never took that way, it may only
/// handle an error.
fn is_for_work(holds: &Holds<'_>, mutex: &Path, Frontier { function, head, tail }: Frontier, straight: &Set<NodeId>) -> bool {
    let context = holds.nesting.context;
    let (flow, has_run) = (context.code.flow(function), |node: NodeId| context.execution.at((function, node)).ran);
    let is_ahead = |node: NodeId| flow.rank(head) < flow.rank(node) && flow.rank(node) < flow.rank(tail);
    let unlocked = flow.after(head, |node| is_ahead(node) && holds.steps((function, node)).iter().all(|step| !step.1.is(mutex)));
    flow.inside(head, tail, &unlocked).iter().any(|node| !straight.contains(node) && (has_run(node) || !has_run(head)))
}
