//! How long the searches of `fix` are. They are bounded by executions, so that one seed gives one result on any machine under any load.
//!
//! A *round* is the number of executions in an ordinary search. It is computed from the operation counts of one traced execution, never
//! from a clock. Time is only a safety limit, for tests whose cost those counts miss. The user is told when that limit ends a search.

use std::cell::Cell;
use std::time::{Duration, Instant};

use explorer::protocol::machine::Machine;
use explorer::runner::watch::Limits;
use model::trace::Record;

use crate::base::event::{Event, Observer};
use crate::base::parallel::processors;
use crate::base::prices::{FORK, RECORD, RESTORE, STEP};
use crate::base::settings::SearchSettings;
use crate::check::STEP_TIMEOUT;
use crate::check::budget::Budget;

/// The round of the longest tests.
const LEAST_ROUND: u64 = 20;

/// The directed executions that force pairs may do the work of so many rounds, and at most this much.
const DIRECTED_ROUNDS: u32 = 10;
const MOST_DIRECTED: Duration = Duration::from_secs(30);

/// The work of a round of `fix`, at fixed prices.
const WORK: Duration = Duration::from_secs(4);
/// Its share of `--timeout`, once the result depends on time anyway. Until then a round may take [`MARGIN`] times as long.
const SHARES: u32 = 12;
const MARGIN: u32 = 3;

const OUT_OF_TIME: &str =
    "a search hit its time limit, so the same seed may give another result\n  help: raise --timeout, or lower --max-schedules";

/// The limits of all searches of one command.
pub(crate) struct Rounds<'a> {
    pub(crate) seed: u64,
    pub(crate) machine: Machine,
    step_timeout: Duration,
    /// The threads that compile and judge a patch.
    pub(crate) jobs: usize,
    /// The round that the user chose.
    chosen: Option<u64>,
    round: Cell<u64>,
    directed: Cell<u64>,
    work: Duration,
    share: Duration,
    /// No search begins later.
    deadline: Instant,
    /// When every run is cut off, if the command keeps strictly to its time.
    pub(crate) end: Option<Instant>,
    has_timed_out: Cell<bool>,
    /// Whether the test is too long for schedules with all their steps.
    pub(crate) samples_steps: Cell<bool>,
    pub(super) observer: Observer<'a>,
}

/// How the executions of a test are started.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Start {
    /// From a snapshot that is taken before the first thread is created.
    Restore,
    /// In a new process.
    Fork,
}

impl<'a> Rounds<'a> {
    /// That of `fix`, whose searches may take `timeout` from now.
    pub(crate) fn new(settings: SearchSettings, timeout: Duration, observer: Observer<'a>) -> Self {
        let own = Self::of(WORK, timeout / SHARES, Instant::now() + timeout, observer);
        Self {
            seed: settings.seed,
            machine: settings.max_stall.into(),
            chosen: settings.max_schedules,
            step_timeout: settings.step_timeout.unwrap_or(own.step_timeout),
            jobs: settings.jobs.unwrap_or(own.jobs),
            ..own
        }
    }

    /// The same, but nothing runs after `timeout`. Its last quarter is kept for the searches that have to follow a long one.
    pub(crate) fn strict(settings: SearchSettings, timeout: Duration, observer: Observer<'a>) -> Self {
        Self { end: Instant::now().checked_add(timeout), ..Self::new(settings, timeout - timeout / 4, observer) }
    }

    /// The same, if its time began earlier.
    pub(crate) fn since(self, started: Instant) -> Self {
        let earlier = |limit: Instant| limit.checked_sub(started.elapsed()).unwrap_or(started);
        Self { deadline: earlier(self.deadline), end: self.end.map(earlier), ..self }
    }

    /// Whether runs may have been cut off, so that their results mean nothing.
    pub(crate) fn has_ended(&self) -> bool {
        self.end.is_some_and(|end| end <= Instant::now())
    }

    /// One whose rounds do this `work`, and get this `share` of the time.
    pub(crate) fn of(work: Duration, share: Duration, deadline: Instant, observer: Observer<'a>) -> Self {
        let (round, directed) = (Cell::new(LEAST_ROUND), Cell::new(LEAST_ROUND));
        Self {
            seed: 0,
            machine: Machine::default(),
            step_timeout: STEP_TIMEOUT,
            jobs: processors(),
            chosen: None,
            round,
            directed,
            work,
            share,
            deadline,
            end: None,
            has_timed_out: Cell::new(false),
            samples_steps: Cell::new(false),
            observer,
        }
    }

    /// The limits of a single execution, under a command that has this much time.
    pub(crate) fn limits(&self, time: Duration, stop: fn() -> bool) -> Limits {
        Limits { whole: Some(time.max(self.step_timeout)), step: self.step_timeout, stop }
    }

    /// Sets the round from the full trace of an execution, which is empty if that was too long to trace.
    pub(crate) fn calibrate(&self, start: Start, trace: &[Record]) {
        self.round.set(self.chosen.unwrap_or_else(|| round(self.work, start, trace)));
        self.directed.set(round(self.directed_work(), Start::Fork, trace));
    }

    fn directed_work(&self) -> Duration {
        (self.work * DIRECTED_ROUNDS).min(MOST_DIRECTED)
    }

    /// That of the executions that force pairs. Each has a process of its own.
    pub(crate) fn directed(&self) -> Budget {
        Budget::new(self.directed.get(), (self.directed_work() * MARGIN).min(self.left()).max(self.share))
    }

    /// The executions of a round.
    pub(crate) fn length(&self) -> u64 {
        self.round.get()
    }

    pub(crate) fn round(&self) -> Budget {
        self.executions(self.round.get())
    }

    pub(crate) fn half_round(&self) -> Budget {
        self.executions(self.round.get().div_ceil(2))
    }

    pub(crate) fn quarter_round(&self) -> Budget {
        self.executions(self.round.get().div_ceil(4))
    }

    /// So many rounds, or so many executions if that is more.
    pub(crate) fn at_least(&self, rounds: u64, executions: u64) -> Budget {
        self.executions(self.round.get().saturating_mul(rounds).max(executions))
    }

    pub(crate) fn executions(&self, executions: u64) -> Budget {
        let rounds = u32::try_from(executions.div_ceil(self.round.get().max(1))).unwrap_or(u32::MAX);
        let time = match self.chosen {
            Some(_) => Duration::MAX,
            None => {
                self.share.saturating_mul(rounds.saturating_mul(if self.has_timed_out() && !self.samples_steps.get() { 1 } else { MARGIN }))
            }
        };
        Budget::new(executions, time.min(self.left()).max(self.share))
    }

    /// So many executions, with all the time that is left.
    pub(crate) fn until_deadline(&self, executions: u64) -> Budget {
        Budget::new(executions, self.left())
    }

    pub(crate) fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }

    /// Whether the deadline has passed. Ask only before work that is then left undone.
    pub(crate) fn is_over(&self) -> bool {
        let is_over = self.left().is_zero();
        if is_over {
            self.time_out();
        }
        is_over
    }

    pub(crate) fn time_out(&self) {
        if !self.has_timed_out.replace(true) {
            (self.observer)(Event::Warning(OUT_OF_TIME));
        }
    }

    pub(crate) fn has_timed_out(&self) -> bool {
        self.has_timed_out.get()
    }
}

/// How many executions like the traced one do this work.
fn round(work: Duration, start: Start, trace: &[Record]) -> u64 {
    let is_set_up = |record: &&Record| start == Start::Restore && record.origin().is_none_or(|(thread, _)| thread.index() == 0);
    let price = |record: &Record| if matches!(record, Record::Step(_)) { STEP } else { RECORD };
    let each = trace.iter().skip_while(is_set_up).map(price).sum::<Duration>() + if start == Start::Fork { FORK } else { RESTORE };
    let executions = if trace.is_empty() { 0 } else { work.as_nanos() / each.as_nanos() };
    u64::try_from(executions).unwrap_or(u64::MAX).max(LEAST_ROUND)
}

#[cfg(test)]
mod tests;
