//! Plans a schedule that reaches a *cut-point*, where one thread is between two accesses and another makes a conflicting one. It keeps the
//! observed order wherever the locks allow.
//!
//! After Sorrentino, Farzan and Madhusudan, "PENELOPE: Weaving Threads to Expose Atomicity Violations", section 4.2. One list scheduler
//! produces all three regions of the paper's schedule. Unlike in the paper, other threads finish their critical sections, since their
//! writes may already have been read. They also run every event that the cut-point depends on.

use model::pair::Rw;
use model::prediction::direction::Leg;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::candidates::Candidate;
use crate::execution::{Action, EventId, Execution, Section};
use crate::legs::legs;

/// The legs to a candidate's cut-point; `None` if no order of the events that it needs respects the locks.
#[must_use]
pub fn plan(execution: &Execution, candidate: &Candidate) -> Option<Vec<Leg>> {
    schedule(execution, candidate).map(|order| legs(execution, order))
}

/// The same as a list of events, which ends with the other thread's access.
#[must_use]
pub fn schedule(execution: &Execution, candidate: &Candidate) -> Option<Vec<EventId>> {
    let remote = candidate.events[1];
    let mut order = Scheduler::new(execution, bounds(execution, candidate.pause, remote)).run()?;
    group_reads(execution, &mut order);
    order.push(remote);
    Some(order)
}

/// For each thread, the events below this bound are scheduled.
fn bounds(execution: &Execution, pause: EventId, remote: EventId) -> Vec<EventId> {
    let bound = |(thread, own): (usize, &Vec<EventId>)| {
        let observed = own[..own.partition_point(|&at| at < pause.min(remote))].last().copied();
        let Some(last) = observed.max(execution.needed(pause, thread)).max(execution.needed(remote, thread)) else { return 0 };
        let unlocked = execution.pause(last, EventId::MAX);
        let mut rest = execution.onward(last)[1..].iter().take_while(|&&at| at <= unlocked);
        1 + if rest.all(|&at| execution.enablers(at).is_empty()) { unlocked } else { last }
    };
    let mut bounds: Vec<EventId> = execution.threads.iter().enumerate().map(bound).collect();
    bounds[execution.events[pause].thread()] = pause + 1;
    bounds[execution.events[remote].thread()] = remote;
    bounds
}

struct Scheduler<'a> {
    execution: &'a Execution,
    bounds: Vec<EventId>,
    /// For each thread, the events that are not scheduled yet.
    left: Vec<&'a [EventId]>,
    /// For each lock, the sections that have begun and may still be open.
    begun: FxHashMap<u64, Vec<&'a Section>>,
}

impl<'a> Scheduler<'a> {
    fn new(execution: &'a Execution, bounds: Vec<EventId>) -> Self {
        let left = execution.threads.iter().zip(&bounds).map(|(own, bound)| &own[..own.partition_point(|at| at < bound)]).collect();
        Self { execution, bounds, left, begun: FxHashMap::default() }
    }

    fn run(mut self) -> Option<Vec<EventId>> {
        let mut order = Vec::new();
        let mut next: Vec<EventId> = self.left.iter().filter_map(|own| own.first().copied()).collect();
        next.sort_unstable();
        while !next.is_empty() {
            let at = next.remove(next.iter().position(|&at| self.is_ready(at))?);
            if let Some(section) = self.opened_by(at) {
                let open = self.open(section.lock).chain([section]).collect();
                self.begun.insert(section.lock, open);
            }
            let own = &mut self.left[self.execution.events[at].thread()];
            *own = &own[1..];
            if let Some(&following) = own.first() {
                next.insert(next.partition_point(|&other| other < following), following);
            }
            order.push(at);
        }
        Some(order)
    }

    fn is_scheduled(&self, at: EventId) -> bool {
        let thread = self.execution.events[at].thread();
        at < *self.left[thread].first().unwrap_or(&self.bounds[thread])
    }

    fn opened_by(&self, at: EventId) -> Option<&'a Section> {
        self.execution.held(at).next().filter(|section| section.acquire == at)
    }

    fn open(&self, lock: u64) -> impl Iterator<Item = &'a Section> {
        self.begun.get(&lock).into_iter().flatten().copied().filter(|section| section.release.is_none_or(|at| !self.is_scheduled(at)))
    }

    fn is_ready(&self, at: EventId) -> bool {
        self.execution.enablers(at).iter().all(|&enabler| self.is_scheduled(enabler))
            && self.opened_by(at).is_none_or(|new| self.may_open(new))
    }

    /// The paper's causal edges: a lock that stays held is taken only once the other threads are done with it.
    fn may_open(&self, section: &Section) -> bool {
        let stays = section.release.is_none_or(|release| release >= self.bounds[section.thread]);
        let is_needed = |(thread, own): (usize, &&[EventId])| {
            thread != section.thread && own.first().zip(own.last()).is_some_and(|(&from, &to)| self.execution.needs_lock(from, to, section))
        };
        !(self.open(section.lock).any(|open| open.excludes(section)) || stays && self.left.iter().enumerate().any(is_needed))
    }
}

/// Reads commute, so a block of them needs one context switch for each thread. Unshared accesses are not in the trace at all.
fn group_reads(execution: &Execution, order: &mut [EventId]) {
    // An injected lock is released within the step of the access before.
    let releases: FxHashSet<EventId> = execution.sections().iter().filter_map(|section| section.release).collect();
    let commutes = |at: &EventId| execution.events[*at].action == Action::Access(Rw::Read) && !releases.contains(at);
    for block in order.split_mut(|at| !commutes(at)).filter(|block| block.len() > 2) {
        let [first, last] = [block[0], block[block.len() - 1]].map(|at| execution.events[at].thread());
        block.sort_by_key(|&at| {
            let thread = execution.events[at].thread();
            (thread != first, thread == last, thread)
        });
    }
}
