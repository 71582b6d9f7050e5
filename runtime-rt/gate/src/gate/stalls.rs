//! Measures how long a schedule stalls threads. Virtual time would count overlapping sleeps twice, so this keeps a separate clock. It
//! advances when a timer expires, or when time skips ahead for a polling thread.
//!
//! Both the stall limit and the reports of stalls use this clock.

use explorer::protocol::detail::Timer;
use model::ids::ThreadId;

use super::ask::Nanoseconds;
use super::model::Model;

/// How far a thread has come on that clock.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Progress {
    /// The number of its last step, from which its timer runs.
    step: u64,
    /// The time of that step.
    stepped: u64,
    /// Until when it is known to have waited.
    waited: u64,
}

impl Progress {
    pub(super) fn at(step: u64, Nanoseconds(now): Nanoseconds) -> Self {
        Self { step, stepped: now, waited: now }
    }
}

impl Model {
    /// A thread takes the step with this number.
    #[inline]
    pub(crate) fn note_progress(&mut self, thread: ThreadId, step: u64) {
        self.threads[thread.index()].progress = Progress::at(step, self.elapsed);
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

    /// The same for a report, which adds stalls up. So it leaves out the part that has passed with earlier timers.
    pub(crate) fn timer_of(&self, thread: ThreadId, step: u64) -> Option<Timer> {
        let stall = self.stall_of(thread).0.min(self.end_of_timer(thread)?.saturating_sub(self.elapsed.0));
        Some(Timer { step, since: self.threads[thread.index()].progress.step, span: self.span_of_timer(thread)?.0, stall })
    }

    fn end_of_timer(&self, thread: ThreadId) -> Option<u64> {
        let Progress { stepped, waited, .. } = self.threads[thread.index()].progress;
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gate::ask::{Ask, Request};

    fn ask(model: &mut Model, thread: ThreadId, ask: Ask) {
        model.threads[thread.index()].request = Request { ask, site: None };
        model.publish(thread);
        model.find_enabled();
    }

    #[test]
    fn the_stalls_of_a_report_add_up_to_the_one_that_the_limit_measures() {
        let (mut model, sleeper) = (Model::default(), ThreadId(0));
        model.begin();
        // It could start at once, and never does.
        model.create();
        let mut reported = 0;
        for (step, span) in [(1, 30), (2, 50)] {
            ask(&mut model, sleeper, Ask::Sleep { span: Nanoseconds(span), word: None });
            let timer = model.timer_of(sleeper, step).expect("it sleeps");
            assert_eq!(timer, Timer { step, since: step - 1, span, stall: span });
            reported += timer.stall;
            assert_eq!(model.stall_of(sleeper), Nanoseconds(reported));
            model.elapse(sleeper);
            model.note_progress(sleeper, step);
        }
    }
}
