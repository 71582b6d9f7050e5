//! Enforces the order of events that a test specifies with `include/atomfix/test.h`. A callback of the test decides whether an event may
//! happen yet, given which threads are blocked in the model.

use core::ffi::c_void;

use model::event::Range;
use model::ids::ThreadId;

use super::ask::{Ask, ORDER_BITS};
use super::model::Model;
use super::thread::{Life, Thread};

/// The test's own check of an arrival, given a flag for each thread that says whether it is blocked. It only reads memory.
pub(crate) type IsAllowed = extern "C" fn(arrival: *const c_void, blocked: *const bool) -> bool;

/// An event that a thread is about to raise.
#[derive(Clone, Copy, Debug)]
pub(crate) struct HeldEvent {
    pub(crate) is_allowed: IsAllowed,
    /// The address of the test's record of it.
    pub(crate) arrival: usize,
}

impl Model {
    /// By `ThreadId`: whether the program itself blocks the thread. Valid until the next call.
    pub(crate) fn blocked(&self) -> *const bool {
        let mut flags = self.blocked_flags.borrow_mut();
        flags.clear();
        flags.extend((0..self.threads.len()).map(|thread| self.is_blocked(ThreadId::new(thread))));
        flags.as_ptr()
    }

    fn is_blocked(&self, thread: ThreadId) -> bool {
        let entry = &self.threads[thread.index()];
        match entry.request.ask {
            _ if entry.life != Life::Alive || entry.held_event.is_some() || self.is_interrupted(thread) => false,
            Ask::FutexReturn { bits: ORDER_BITS, .. } => false,
            Ask::Waiting { .. } if !entry.woken => true,
            ask => ask.waits() && !self.is_free(thread) && self.blockers(thread).next().is_none(),
        }
    }

    pub(super) fn allows(&self, event: HeldEvent) -> bool {
        (event.is_allowed)(core::ptr::with_exposed_provenance(event.arrival), self.blocked())
    }

    /// Whether an event would be forbidden if no thread were blocked.
    pub(crate) fn needs_blocking(&self, event: HeldEvent) -> bool {
        let none = alloc::vec![false; self.threads.len()];
        !(event.is_allowed)(core::ptr::with_exposed_provenance(event.arrival), none.as_ptr())
    }

    /// The object that a thread waits on, if a block event refers to the thread.
    pub(crate) fn observed_wait(&self, thread: ThreadId) -> Option<Range> {
        let entry = &self.threads[thread.index()];
        self.pending[thread.index()].filter(|_| entry.defers_timeouts && entry.request.ask.waits())?.range
    }

    /// When no thread is enabled: allows a deferred timeout, or else lets a held thread go on to report its schedule as impossible.
    /// Returns whether there was either.
    pub(crate) fn release_held_event(&mut self) -> bool {
        self.changed = true;
        let times_out = |thread: &mut Thread| thread.request.ask.has_time_limit() && core::mem::take(&mut thread.defers_timeouts);
        self.threads.iter_mut().any(times_out) || self.threads.iter_mut().any(|thread| thread.held_event.take().is_some())
    }
}
