//! Pauses two threads so that their target accesses happen in a given order.
//!
//! Lai, Cheung and Chan, "Detecting Atomic-Set Serializability Violations in Multithreaded Programs through Active Randomized Testing",
//! section 4.2; for races, Sen, "Race Directed Random Testing of Concurrent Programs".

use alloc::vec::Vec;

use model::event::{Event, EventKind};
use model::ids::ThreadId;
use model::prediction::direction::Target;

/// How far a pattern has come.
#[derive(Debug)]
pub(super) struct Pattern {
    pub(super) targets: Vec<Target>,
    /// How many targets have happened.
    stage: usize,
    /// For each of those, how many locks its thread has yet to release.
    owed: [u32; 4],
}

/// Whether an event, in this context, is the target.
pub(super) fn is_at(target: &Target, event: &Event, context: u32) -> bool {
    context == target.context && event.range.is_some_and(|range| range.address == target.address)
}

impl Pattern {
    pub(super) fn new(targets: Vec<Target>) -> Self {
        Self { targets, stage: 0, owed: [0; 4] }
    }

    pub(super) fn has_begun(&self) -> bool {
        self.stage > 0
    }

    pub(super) fn is_done(&self) -> bool {
        self.stage == self.targets.len()
    }

    fn last_of(&self, thread: ThreadId) -> Option<usize> {
        self.targets[..self.stage].iter().rposition(|target| target.thread == thread)
    }

    fn next_of(&self, thread: ThreadId) -> Option<&Target> {
        self.targets[self.stage..].iter().find(|target| target.thread == thread)
    }

    /// Whether a thread has to wait before this event.
    pub(super) fn pauses(&self, thread: ThreadId, event: &Event, context: u32) -> bool {
        if self.targets[self.stage].thread == thread {
            return false;
        }
        match (self.last_of(thread), self.next_of(thread)) {
            (_, Some(next)) if is_at(next, event, context) => true,
            (Some(last), _) => self.owed[last] == 0,
            (None, Some(next)) => context == next.entry && next.entry != next.context,
            (None, None) => false,
        }
    }

    /// A thread performs an event.
    pub(super) fn perform(&mut self, thread: ThreadId, event: &Event, context: u32) {
        if self.next_of(thread).is_some_and(|next| is_at(next, event, context)) {
            let due = self.targets[self.stage];
            self.owed[self.stage] = due.releases;
            // An access out of turn closes the window; a later instance may do.
            self.stage = if due.thread == thread { self.stage + 1 } else { 0 };
        } else if let Some(last) = self.last_of(thread) {
            match event.kind {
                EventKind::Unlock | EventKind::WaitRelease { .. } => self.release(thread),
                EventKind::Lock | EventKind::ReadLock | EventKind::Acquire { .. } => self.owed[last] += 1,
                _ => {}
            }
        }
    }

    /// A thread releases a lock.
    pub(super) fn release(&mut self, thread: ThreadId) {
        if let Some(last) = self.last_of(thread) {
            self.owed[last] = self.owed[last].saturating_sub(1);
        }
    }
}
