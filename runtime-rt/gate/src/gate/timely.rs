//! Time as on a real machine: steps take time, and sleeps and timeouts end in the order of their deadlines.
//!
//! By default they may end at any step, as on a machine that stalls a thread for any length of time. A test that fails only then relies
//! on timing. On a *busy* machine a timer may still end before another thread's step, as long as these stalls add up to little.

use explorer::protocol::machine;
use explorer::threads::ThreadSet;
use model::ids::ThreadId;

use super::ask::{Ask, Nanoseconds};
use super::model::Model;
use super::thread::{Hope, Life, Thread};

/// The stalls of one execution on a busy machine. It is less than 10 ms, since tests often take that for long enough.
pub(crate) const SLACK: Nanoseconds = Nanoseconds(9_000_000);
/// What a busy machine lets pass at a read of the clock in a polling loop.
const POLL_STALL: Nanoseconds = Nanoseconds(1_000_000);

/// How time passes in an execution.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Pace {
    /// Timers end at any step.
    #[default]
    Free,
    /// They end on time, but a thread that polls a clock waits for them. Stored schedules have this pace.
    Timely,
    /// They end on time, or when stalls of this length in all have passed.
    Real { slack: Nanoseconds },
    /// They end on time while the initial thread has one, and otherwise at any step.
    Stalling,
}

impl Pace {
    pub(crate) fn of(habits: u64) -> Self {
        match machine::Pace::of(habits) {
            machine::Pace::Busy => Self::Real { slack: SLACK },
            machine::Pace::Idle => Self::Real { slack: Nanoseconds(0) },
            machine::Pace::Stalling => Self::Stalling,
            machine::Pace::Timely => Self::Timely,
            machine::Pace::Free => Self::Free,
        }
    }
}

/// Where a thread has read the clock, as hashes of its stack.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ClockReads {
    /// Its last read, with the number of its own changes then; `None` if it has slept since.
    last: Option<(u64, u64)>,
    /// A place where it has read the clock twice without doing anything between.
    polls_at: Option<u64>,
    /// The time of its last read.
    at: Option<Nanoseconds>,
    /// The part of its work that belongs to earlier polling loops.
    worked_before: Nanoseconds,
}

impl Thread {
    /// Whether it is held in a loop that time or luck would end.
    pub(super) fn polls(&self) -> bool {
        self.life == Life::Alive && self.spinning_at.is_some() && self.hope >= Hope::Time
    }

    /// How much time may pass before it looks again. It overshoots its deadline by 3 %, unless it has polled for minutes.
    pub(super) fn poll_interval(&self) -> Nanoseconds {
        const LONG: u64 = 100_000_000_000;
        let polled = self.worked.0 - self.clock_reads.worked_before.0;
        Nanoseconds(if polled > LONG { polled } else { (polled / 32).max(100_000) })
    }
}

impl Model {
    /// Whether sleeps and timeouts wait for their time.
    #[inline]
    pub(crate) fn is_timely(&self) -> bool {
        self.pace != Pace::Free
    }

    /// Whether no thread is stalled for long, so that the clock shows what a real one would.
    pub(crate) fn has_true_clock(&self) -> bool {
        matches!(self.pace, Pace::Real { .. } | Pace::Timely)
    }

    /// For how long a thread's timer was set, if its pending event is the end of one.
    pub(crate) fn span_of_timer(&self, thread: ThreadId) -> Option<Nanoseconds> {
        self.due(thread).map(|due| Nanoseconds(due.0.saturating_sub(self.threads[thread.index()].asked_at.0)))
    }

    /// When a thread's pending event is due, if that is the end of a sleep or a timeout.
    pub(crate) fn due(&self, thread: ThreadId) -> Option<Nanoseconds> {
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

    fn first_due(&self) -> Option<Nanoseconds> {
        self.found_enabled().iter().map(|thread| self.due(thread).unwrap_or_default()).min()
    }

    /// Lets a step's time pass. Returns the enabled threads that may take it, and when the first of them can.
    pub(crate) fn timely_enabled(&mut self) -> (ThreadSet, Nanoseconds) {
        let (step, slack) = match self.pace {
            Pace::Real { slack } => (100, slack.0),
            Pace::Stalling => (100, if self.due(ThreadId(0)).is_some() || self.has_poller() { 0 } else { u64::MAX }),
            Pace::Free | Pace::Timely => (1000, 0),
        };
        self.advance(Nanoseconds(step));
        if self.first_due().is_none_or(|first| first > self.now()) {
            // A periodic wait that has used up its timeouts may be due first.
            if self.free_timeouts() {
                self.find_enabled();
            }
            if self.pace != Pace::Timely && self.wake_pollers(self.first_due()) {
                self.find_enabled();
            }
        }
        let start = self.first_due().unwrap_or_default().max(self.now());
        (self.due_by(Nanoseconds(start.0.saturating_add(slack))), start)
    }

    /// Lets time pass for the threads that poll a clock, but not beyond `limit`; whether there was one.
    pub(super) fn wake_pollers(&mut self, limit: Option<Nanoseconds>) -> bool {
        let Some(interval) = self.threads.iter().filter(|thread| thread.polls()).map(Thread::poll_interval).min() else { return false };
        let span = limit.map_or(interval.0, |limit| interval.0.min(limit.0.saturating_sub(self.now().0)));
        for thread in self.threads.iter_mut().filter(|thread| thread.polls()) {
            thread.spinning_at = None;
            thread.worked.0 = thread.worked.0.saturating_add(span);
        }
        self.advance(Nanoseconds(span));
        self.changed = true;
        true
    }

    /// When nobody is enabled and prebuilt code polls: lets all spinning threads look again. Time passes ever faster while nothing comes of it.
    pub(super) fn wake_prebuilt(&mut self) -> bool {
        if !self.alive().any(|thread| self.threads[thread.index()].hope == Hope::Unseen && self.is_spinning(thread)) {
            return false;
        }
        let polls = if self.idle_polls.0 == self.changes { self.idle_polls.1.saturating_add(1) } else { 0 };
        (self.changes, self.changed) = (self.changes + 1, true);
        self.idle_polls = (self.changes, polls);
        self.advance(Nanoseconds(1000 << (polls / 16).min(20)));
        true
    }

    /// A thread has run prebuilt code, which may have written what such code polls. It counts once for each change, so that loops which
    /// only read do not keep each other going.
    pub(crate) fn may_have_written(&mut self, thread: ThreadId) {
        if self.threads[thread.index()].woke_at == Some(self.changes) {
            return;
        }
        let pollers = self.threads.iter_mut().filter(|other| other.hope == Hope::Unseen);
        if pollers.filter_map(|other| other.spinning_at.take()).count() > 0 {
            (self.threads[thread.index()].woke_at, self.changed) = (Some(self.changes), true);
        }
    }

    /// Lets spinning threads look again, unless nothing has changed since the `last` time. Whether there was one.
    pub(crate) fn wake_spinning(&mut self, last: &core::cell::Cell<Option<u64>>) -> bool {
        let is_due = last.get() != Some(self.changes) && self.alive().any(|thread| self.is_spinning(thread));
        if is_due {
            (self.changes, self.changed) = (self.changes + 1, true);
            last.set(Some(self.changes));
        }
        is_due
    }

    /// A thread has left one polling loop for another. Leaps have helped it, so they grow no further than a second, and time does not run out.
    pub(crate) fn polls_anew(&mut self, thread: ThreadId) {
        const SECOND: u64 = 1_000_000_000;
        let entry = &mut self.threads[thread.index()];
        entry.clock_reads.worked_before = Nanoseconds(entry.worked.0.saturating_sub(SECOND));
        self.leaps = self.leaps.min((SECOND / 1000).ilog2());
    }

    /// The stall that an async task may have now. It is short on every machine, since no timer of a task is a step.
    pub(crate) fn stall_of_task(&self) -> Option<Nanoseconds> {
        let left = match self.pace {
            Pace::Real { slack } => slack,
            Pace::Free => SLACK,
            Pace::Timely | Pace::Stalling => return None,
        };
        (!self.has_stalled_task && left >= POLL_STALL).then_some(left)
    }

    /// Lets that stall pass.
    pub(crate) fn stall_task(&mut self) {
        self.advance(self.stall_of_task().unwrap_or_default());
        self.has_stalled_task = true;
        if let Pace::Real { slack } = &mut self.pace {
            *slack = Nanoseconds(0);
        }
    }

    /// Whether a thread polls a clock, and so could run.
    pub(crate) fn has_poller(&self) -> bool {
        self.threads.iter().any(Thread::polls)
    }

    /// A thread is chosen for a step that another could have taken at `start`.
    pub(crate) fn stall_for(&mut self, thread: ThreadId, start: Nanoseconds) {
        if let (Some(due), Pace::Real { slack }) = (self.due(thread), &mut self.pace) {
            slack.0 = slack.0.saturating_sub(due.0.saturating_sub(start.0));
        }
    }

    /// Whether threads may still be stalled.
    #[inline]
    pub(crate) fn may_stall(&self) -> bool {
        matches!(self.pace, Pace::Real { slack } if slack >= POLL_STALL) && !self.is_alone()
    }

    /// A thread reads the clock at this place. In a polling loop the machine stalls, so that a brief one ends before other threads run.
    ///
    /// Two reads with no step between them usually begin such a loop. That is a guess, so it gets only half of the slack.
    pub(crate) fn stall_poll(&mut self, thread: ThreadId, place: u64) {
        let now = Some(self.now());
        let entry = &mut self.threads[thread.index()];
        let is_repeated = core::mem::replace(&mut entry.clock_reads.at, now) == now;
        let read = Some((place, entry.own_changes));
        if core::mem::replace(&mut entry.clock_reads.last, read) == read {
            entry.clock_reads.polls_at = Some(place);
        }
        if let Pace::Real { slack } = &mut self.pace
            && (entry.clock_reads.polls_at == Some(place) || (is_repeated && slack.0 > SLACK.0 / 2))
        {
            slack.0 = slack.0.saturating_sub(POLL_STALL.0);
            self.advance(POLL_STALL);
        }
    }

    /// A thread's sleep ends.
    pub(super) fn end_sleep(&mut self, thread: ThreadId, span: Nanoseconds) {
        let slept = if self.is_timely() { self.now().0 - self.threads[thread.index()].asked_at.0 } else { 0 };
        self.threads[thread.index()].clock_reads.last = None;
        self.advance(Nanoseconds(span.0.saturating_sub(slept)));
    }
}
