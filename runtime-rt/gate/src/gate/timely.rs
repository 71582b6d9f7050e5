//! Time as on an idle machine: each step takes a microsecond, and sleeps and timeouts end in the order of their deadlines, never before them.
//!
//! By default they may end at any step, as on a machine that stalls a thread for any length of time. A test that fails only then relies
//! on timing.

use explorer::threads::ThreadSet;
use model::ids::ThreadId;

use super::ask::{Ask, Nanoseconds};
use super::model::Model;

const STEP: Nanoseconds = Nanoseconds(1000);

impl Model {
    /// When a thread's pending event is due, if that is the end of a sleep or a timeout.
    fn due(&self, thread: ThreadId) -> Option<Nanoseconds> {
        let (entry, kind) = (&self.threads[thread.index()], self.pending[thread.index()]?.kind);
        match entry.request.ask {
            Ask::Sleep { span, .. } if !self.is_interrupted(thread) => Some(Nanoseconds(entry.asked_at.0.saturating_add(span.0))),
            ask if kind.is_timeout() => ask.deadline(),
            _ => None,
        }
    }

    fn due_by(&self, time: Nanoseconds) -> ThreadSet {
        self.found_enabled().iter().filter(|&thread| self.due(thread).is_none_or(|due| due <= time)).collect()
    }

    /// Lets a step's time pass, and returns the enabled threads that need not wait for later; if all do, those that wait least.
    pub(crate) fn timely_enabled(&mut self) -> ThreadSet {
        self.advance(STEP);
        let now = self.due_by(self.now());
        if !now.is_empty() {
            return now;
        }
        // A periodic wait that has used up its timeouts may be due first.
        if self.free_timeouts() {
            self.find_enabled();
        }
        let first = self.found_enabled().iter().filter_map(|thread| self.due(thread)).min();
        self.due_by(first.unwrap_or_default())
    }

    /// A thread's sleep ends.
    pub(super) fn end_sleep(&mut self, thread: ThreadId, span: Nanoseconds) {
        let slept = if self.is_timely { self.now().0 - self.threads[thread.index()].asked_at.0 } else { 0 };
        self.advance(Nanoseconds(span.0.saturating_sub(slept)));
    }
}
