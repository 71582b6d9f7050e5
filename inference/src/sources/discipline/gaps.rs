//! Claims *gaps*, where a function unlocks a mutex and at once locks it again. Holding it throughout costs no more than releasing it.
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
use predictor::ordered::set_of;

use crate::base::sets::Set;
use crate::claim::{Claim, Data, Entry, Guard, Part};
use crate::held::holds::{Holds, straight};
use crate::held::locking::Operation;
use crate::held::paths::{Path, lock_pointer};
use crate::observed::code::Point;
use crate::observed::totals::{Frontier, pairs_in};
use crate::regions::refusal::Refusal;
use crate::regions::region::{Region, bounded, single};
use crate::sources::pairs::candidate::Candidate;
use crate::sources::pairs::ruled;

/// A claim for each gap that is still open.
pub(crate) fn claims<'a>(holds: &'a Holds<'a>, candidates: &[Candidate], is_closed: &dyn Fn(&Region) -> bool) -> Vec<Claim<'a>> {
    let context = holds.context;
    let excused = candidates.iter().filter(|candidate| matches!(candidate.region, Err(Refusal::Excused(_))));
    let excused: Vec<Frontier> = excused.map(|candidate| candidate.frontier).collect();
    let is_excused = |&Region { frontier: gap, .. }: &Region| {
        let rank = |node| context.code.flow(gap.function).rank(node);
        excused.iter().any(|pair| pair.function == gap.function && rank(pair.head) <= rank(gap.head) && rank(gap.tail) <= rank(pair.tail))
    };
    let claim = |(mutex, gap): (&'a Path, Region)| {
        let (class, unlock, reads) = (holds.classes.of_path(mutex), gap.head(), shares(holds, (gap.frontier.function, gap.frontier.tail)));
        // An injected lock is shared while any function locks a mutex of this name. Between two read locks, it is the other way round.
        let sections = Box::new(move || {
            // After such a wait the lock would come after the mutex, in a cycle that the runtime does not see.
            let class =
                class.filter(|_| !context.code.points(unlock.0).any(|point| holds.waits_unseen(point))).ok_or(Refusal::MutexOutOfReach)?;
            let locks = holds.classes.get(class).acquisitions.iter().filter(|&&(_, operation)| !(reads && operation == Operation::Share));
            Ok(Part { regions: locks.map(|&(lock, _)| single(context, lock)).collect(), is_exclusive: reads, ..Part::default() })
        });
        let data = Data { title: Some("a split critical section".to_owned()), ..Data::default() };
        let evidence = ruled::required(context, &gap, &data).unwrap_or(Evidence::Break);
        let entry = if holds.is_reservable(unlock) { Entry::Keeps(set_of([unlock])) } else { Entry::Impossible };
        let part = Part { regions: vec![gap.clone()], listed: vec![gap], is_exclusive: !reads, entry, ..Part::default() };
        Claim { parts: vec![part], data, guard: Some(Guard { class, routes: Vec::new(), is_doubtful: false, sections }), evidence }
    };
    all_gaps(holds).filter(|(_, gap)| !is_excused(gap) && !is_closed(gap)).map(claim).collect()
}

/// Whether a gap that could be closed lets in a critical section which has none of these `locked` nodes. A witness's injected lock
/// excludes only the code that the witness has led to.
pub(crate) fn stays_open<T>(holds: &Holds<'_>, gap: &Region, locked: &BTreeMap<Point, T>) -> bool {
    let has_node = |lock: Point| locked.keys().any(|&at| at == lock || at.0 == lock.0 && holds.at(at).any(|hold| hold.0 == lock.1));
    let classes = holds.steps(gap.head()).iter().filter_map(|(_, mutex)| holds.classes.of_path(mutex));
    holds.is_reservable(gap.head()) && classes.flat_map(|id| &holds.classes.get(id).acquisitions).any(|&(lock, _)| !has_node(lock))
}

/// Each gap with its mutex.
pub(super) fn all_gaps<'a>(holds: &'a Holds<'a>) -> impl Iterator<Item = (&'a Path, Region)> {
    holds.context.code.all_points().flat_map(|point| match holds.steps(point) {
        [(Operation::Unlock, mutex)] => after(holds, mutex, point).into_iter().map(|gap| (mutex, gap)).collect(),
        _ => Vec::new(),
    })
}

fn shares(holds: &Holds<'_>, point: Point) -> bool {
    holds.steps(point).iter().any(|step| step.0 == Operation::Share)
}

/// The regions from a node that unlocks to each that locks the same mutex again.
fn after(holds: &Holds<'_>, mutex: &Path, unlock @ (function, head): Point) -> Vec<Region> {
    let context = holds.context;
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
        code.sync(point) == Some(SyncOp::Wait) || (does(Operation::Unlock, point.1) && !has_gap())
    };
    // Two elements of an array are taken to be one mutex if the runs used some memory in both sections.
    let is_element = lock_pointer(context, unlock).is_some_and(|pointer| holds.paths[function.index()].is_element(pointer));
    let shares_memory = |tail: NodeId| {
        let is_in = |since: Option<NodeId>, node| {
            holds.at((function, node)).any(|hold| hold.1.is(mutex) && since.is_none_or(|since| hold.0 == since))
        };
        let mut pairs = pairs_in(&context.totals.pairs, function).map(|(pair, _)| pair).filter(|pair| pair.second.effect.writes());
        pairs.any(|pair| {
            is_in(Some(tail), pair.frontier.tail) && is_in(None, pair.frontier.head) && flow.rank(pair.frontier.head) < flow.rank(head)
        })
    };
    let is_gap = |tail: NodeId| relocks(tail) && !is_for_work(holds, mutex, Frontier { function, head, tail }, &between);
    let tails = Vec::from_iter(reached.iter().filter(|&tail| is_gap(tail) && (!is_element || shares_memory(tail))));
    let open: Set<NodeId> = code.points(function).filter(|&point| !tails.is_empty() && lets_in(point)).map(|point| point.1).collect();
    let tails = tails.into_iter().filter(|&tail| flow.between(tail, head, &open).is_none());
    tails.map(|tail| bounded(context, Frontier { function, head, tail }, flow.inside(head, tail, &between))).collect()
}

/// Whether another way from an unlock to a lock leaves the `straight` code. If runs passed the unlock and never took that way, it may only
/// handle an error.
fn is_for_work(holds: &Holds<'_>, mutex: &Path, Frontier { function, head, tail }: Frontier, straight: &Set<NodeId>) -> bool {
    let context = holds.context;
    let (flow, has_run) = (context.code.flow(function), |node: NodeId| context.execution.at((function, node)).ran);
    let is_ahead = |node: NodeId| flow.rank(head) < flow.rank(node) && flow.rank(node) < flow.rank(tail);
    let unlocked = flow.after(head, |node| is_ahead(node) && holds.steps((function, node)).iter().all(|step| !step.1.is(mutex)));
    flow.inside(head, tail, &unlocked).iter().any(|node| !straight.contains(node) && (has_run(node) || !has_run(head)))
}
