//! Vector clocks over the events of a trace.

use model::ids::ThreadId;

use super::event::EventId;

/// For each thread, the last of its events that is known to come before.
#[derive(Clone, Debug, Default)]
pub struct Clock(Vec<EventId>);

impl Clock {
    /// The last known event of a thread.
    #[must_use]
    pub fn last(&self, thread: ThreadId) -> Option<EventId> {
        self.0.get(thread.index())?.checked_sub(1)
    }

    /// Adds an event of a thread, and so all its earlier ones.
    pub fn include(&mut self, thread: ThreadId, event: EventId) {
        self.0.resize(self.0.len().max(thread.index() + 1), 0);
        self.0[thread.index()] = self.0[thread.index()].max(event + 1);
    }

    /// Adds all that another clock knows.
    pub fn join(&mut self, other: &Self) {
        self.0.resize(self.0.len().max(other.0.len()), 0);
        self.0.iter_mut().zip(&other.0).for_each(|(own, &other)| *own = other.max(*own));
    }
}
