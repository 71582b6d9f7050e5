//! The questions that the analyses ask of a trace.

use model::ids::{SiteKey, ThreadId};
use rustc_hash::FxHashMap;

use super::clock::Clock;
use super::event::{Event, EventId};
use super::locks::{Locks, Section};

/// One activation of a function. Number 0 stands for the code outside all of them.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Activation {
    pub(super) caller: usize,
    pub(super) call: Option<SiteKey>,
    pub(super) depth: u32,
}

/// One execution.
#[derive(Debug, Default)]
pub struct Execution {
    /// Those that were performed, and then those that were pending at the end.
    pub(crate) events: Vec<Event>,
    /// How many were performed.
    pub(crate) performed: usize,
    /// The performed events of each thread.
    pub(crate) threads: Vec<Vec<EventId>>,
    /// For a start, a join, a wake-up or the last arrival at a barrier: the events of other threads that it needs.
    pub(super) enablers: FxHashMap<EventId, Vec<EventId>>,
    /// The option that an event took, and how many it had.
    pub(crate) picks: FxHashMap<EventId, (u32, u32)>,
    /// Vector clocks along the enablers.
    pub(super) clocks: Vec<Clock>,
    pub(super) activations: Vec<Activation>,
    pub(super) locks: Locks,
}

impl Execution {
    /// The number of performed events.
    #[must_use]
    pub fn length(&self) -> usize {
        self.performed
    }

    /// Those that were performed, and then those that were pending at the end.
    #[must_use]
    pub fn events(&self) -> &[Event] {
        &self.events
    }

    /// The activation that has called another; 0 for none.
    #[must_use]
    pub fn caller(&self, activation: usize) -> usize {
        self.activations[activation].caller
    }

    pub(crate) fn enablers(&self, event: EventId) -> &[EventId] {
        self.enablers.get(&event).map_or(&[], Vec::as_slice)
    }

    /// The last event of another thread that must come before `event`.
    pub(crate) fn needed(&self, event: EventId, thread: usize) -> Option<EventId> {
        self.clocks[self.events[event].clock].last(ThreadId::new(thread))
    }

    /// The relaxed happens-before relation between events of two threads: it ignores locks and accesses.
    pub(crate) fn precedes(&self, first: EventId, second: EventId) -> bool {
        self.needed(second, self.events[first].thread()) >= Some(first)
    }

    /// The events of a thread from `event` on.
    pub(crate) fn onward(&self, event: EventId) -> &[EventId] {
        let own = &self.threads[self.events[event].thread()];
        &own[own.partition_point(|&at| at < event)..]
    }

    /// All critical sections, in the order of their acquisitions.
    #[must_use]
    pub fn sections(&self) -> &[Section] {
        &self.locks.sections
    }

    /// The sections that are open after an event, innermost first.
    pub fn held(&self, event: EventId) -> impl Iterator<Item = &Section> {
        self.locks.held(self.events[event].lockset)
    }

    /// Whether the thread of `to` makes an acquisition from `from` to `to` that `held` excludes.
    pub(crate) fn needs_lock(&self, from: EventId, to: EventId, held: &Section) -> bool {
        self.locks.needs(self.events[to].thread(), from..=to, held)
    }

    /// Whether locks let two threads stand right after these events: their locksets are disjoint, and their acquisition histories are
    /// compatible (Kahlon, Ivancic and Gupta, "Reasoning about Threads Communicating via Locks").
    #[must_use]
    pub fn are_compatible(&self, one: EventId, other: EventId) -> bool {
        let clash = |a: &Section, b: &Section| self.needs_lock(a.acquire, one, b) && self.needs_lock(b.acquire, other, a);
        !self.held(one).any(|a| self.held(other).any(|b| a.excludes(b) || clash(a, b)))
    }

    /// The first event from `first` on after which its thread holds only those of its locks that it keeps until `second`.
    pub(crate) fn pause(&self, first: EventId, second: EventId) -> EventId {
        self.held(first).filter_map(|section| section.release).filter(|&release| release < second).max().unwrap_or(first)
    }

    /// The accesses or calls that contain two events of a thread in their innermost common activation, and how many calls lie below it.
    pub(crate) fn frontier(&self, first: EventId, second: EventId) -> Option<([SiteKey; 2], u32)> {
        let mut ends = [first, second].map(|at| (self.events[at].activation, self.events[at].operation.site));
        let mut calls = 0;
        while ends[0].0 != ends[1].0 {
            // A callee has a higher number than its caller.
            let deeper = &mut ends[usize::from(ends[0].0 < ends[1].0)];
            let Activation { caller, call, .. } = self.activations[deeper.0];
            (*deeper, calls) = ((caller, call), calls + 1);
        }
        (ends[0].0 != 0).then_some(([ends[0].1?, ends[1].1?], calls))
    }
}
