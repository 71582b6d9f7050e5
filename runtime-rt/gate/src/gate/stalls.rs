//! How long a schedule stalls threads. Virtual time adds up sleeps that overlap, so this has a clock of its own, which timers and leaps move.

use model::ids::ThreadId;

use super::ask::Nanoseconds;
use super::model::Model;

/// Two times of a thread, on that clock.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Progress {
    /// Its last step, from which its timer runs.
    stepped: u64,
    /// Until when it is known to have waited.
    waited: u64,
}

impl Progress {
    pub(super) fn at(Nanoseconds(now): Nanoseconds) -> Self {
        Self { stepped: now, waited: now }
    }
}

impl Model {
    /// A thread takes a step.
    #[inline]
    pub(crate) fn note_progress(&mut self, thread: ThreadId) {
        self.threads[thread.index()].progress = Progress::at(self.elapsed);
    }

    /// Its timer ends.
    pub(crate) fn elapse(&mut self, thread: ThreadId) {
        let now = self.end_of_timer(thread).unwrap_or(0).max(self.elapsed.0);
        self.elapsed = Nanoseconds(now);
        for other in self.ids() {
            self.threads[other.index()].progress.waited = self.goes_on_at(other).map_or(now, |time| time.min(now));
        }
    }

    /// For how long another thread has been stalled, if this one's timer ends now.
    pub(crate) fn stall_of(&self, thread: ThreadId) -> Nanoseconds {
        let Some(end) = self.end_of_timer(thread) else { return Nanoseconds(0) };
        let first = (0..self.threads.len()).filter_map(|other| self.goes_on_at(ThreadId::new(other))).min();
        Nanoseconds(end.saturating_sub(first.unwrap_or(end)))
    }

    fn end_of_timer(&self, thread: ThreadId) -> Option<u64> {
        let Progress { stepped, waited } = self.threads[thread.index()].progress;
        self.span_of_timer(thread).map(|span| stepped.saturating_add(span.0).max(waited))
    }

    /// When a thread can take its next step without the help of another.
    fn goes_on_at(&self, thread: ThreadId) -> Option<u64> {
        let entry = &self.threads[thread.index()];
        match self.found_enabled().contains(thread) {
            _ if entry.polls() => Some(entry.progress.waited),
            true => self.end_of_timer(thread).or(Some(entry.progress.waited)),
            // A periodic wait may have used up its timeouts.
            false => self.end_of_timer(thread).filter(|_| !entry.repeats && !entry.defers_timeouts && !self.is_spinning(thread)),
        }
    }
}
