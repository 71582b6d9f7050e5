//! Divides a search's limits on time and executions among its stages.
//!
//! If a search has a bound on executions, only the executions are divided. The time is then a safety limit: each stage may use all that is
//! left, and one that runs out sets `timed_out` in the overall result. Unless that is set, the result does not depend on the machine's
//! speed.
//!
//! `test` runs several searches for each test, and gives each a [`Part`] of the time. That holds with a bound too, since one execution
//! that never ends must leave time for the other searches.

use std::time::Duration;

use explorer::runner::watch::Explored;

/// The limits of a search, or of one of its stages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Budget {
    pub(crate) executions: Option<u64>,
    pub(crate) time: Option<Duration>,
}

/// A stage that runs beside the ordinary search, which gets what the others leave.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Share {
    /// The first schedules of DPOR, after which a small test is often done.
    Opening,
    /// The schedules near a stored one that no longer fails.
    Nearby,
    /// The one schedule that shows how long a test's executions are.
    Measure,
    /// One of several samplers, with its parts of the time. Each has a bound of its own on executions.
    Sampler { parts: u32, of: u32 },
    /// The schedules that are aimed at the first of so many races. If time is short, it gets a few rather than a part of one.
    Aim { races: u32, execution: Duration },
    /// A pass of `--changed-since` or `--trust`.
    Guided,
    /// Prediction, when executions are long.
    Prediction,
    /// The C11 model, or another machine. It comes on top of the executions, and may overrun the time by a tenth. The sequential search has used this much.
    OnTop { used: Duration },
    /// A sequential search for a failure that the C11 model has found within so many schedules.
    Recheck { schedules: u64 },
}

/// What `test` gives a part of a test's time to.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Part {
    /// A test's first run, of the time that is left for all tests.
    FirstRun,
    /// The first try of that run, of the test's share, if there are many tests.
    QuickStart,
    /// A computation without a step, of that run.
    Computation,
    /// The race detector, before the search and again at its end. It leads in a long test, and where races fail the run.
    Detector { leads: bool },
    /// Each other way to end a test in which no schedule of the detector has ended, of the detector's time.
    Fallback,
    /// One run that the detector's time must have room for, or all those in which threads run on after the exit.
    ExtraRun,
    /// One batch of the detector's later runs, of their time. The rest is for further batches, stacks and aims.
    Batch { is_only: bool },
    /// The schedules that are aimed at races.
    Aims,
    /// The schedules with sampled steps, in a long test. They may be the only ones that come to their end.
    Sampled { is_only: bool },
    /// The first of two rounds of searches, at least.
    FirstRound,
    /// The search in which timers end at any step, if one on a busy machine may follow.
    FreeTimers,
    /// A search that goes on after failures. The rest is for judging them.
    PastFailures,
    /// A search after others that have overrun their time.
    Least,
    /// Judging a failure, of the time that is left for all tests.
    Judging,
}

/// The executions of the opening.
const OPENING: u64 = 100;
/// Those near a stored schedule.
const NEARBY: u64 = 1000;
/// Those that are aimed at one race.
const AIMED: u64 = 64;
/// The fewest executions of a recheck: those of the portfolio's own opening.
const LEAST_RECHECK: u64 = 1000;
/// The limits of a stage that comes on top of a search without any.
const DEFAULT: Budget = Budget { executions: Some(50_000), time: Some(Duration::from_secs(10)) };

impl Part {
    pub(crate) fn of(self, time: Duration) -> Duration {
        let (parts, of) = self.fraction();
        time / of * parts
    }

    /// The time of which it gets this much.
    pub(crate) fn whole(self, part: Duration) -> Duration {
        let (parts, of) = self.fraction();
        part / parts * of
    }

    fn fraction(self) -> (u32, u32) {
        match self {
            Self::Sampled { is_only: true } => (9, 10),
            Self::FreeTimers | Self::Batch { is_only: true } => (3, 4),
            Self::Detector { leads: true } | Self::Computation | Self::ExtraRun => (1, 2),
            Self::FirstRound | Self::PastFailures | Self::Judging | Self::Sampled { is_only: false } | Self::QuickStart => (1, 2),
            Self::Aims => (1, 3),
            Self::FirstRun | Self::Fallback | Self::Batch { is_only: false } => (1, 4),
            Self::Detector { leads: false } => (1, 5),
            Self::Least => (1, 10),
        }
    }
}

impl Budget {
    pub(crate) fn new(executions: u64, time: Duration) -> Self {
        Self { executions: Some(executions), time: Some(time) }
    }

    /// What a stage gets of it.
    pub(crate) fn share(self, stage: Share) -> Self {
        let is_unlimited = self.executions.is_none() && self.time.is_none();
        match stage {
            Share::Opening => self.part(|most| most.div_ceil(2), |time| time / 2).at_most(OPENING),
            Share::Nearby => self.part(|most| most, |time| time / 4).at_most(NEARBY),
            Share::Measure => self.part(|most| most, |time| time - time / 10),
            Share::Sampler { parts, of } => self.part(|most| most, |time| time / of * parts),
            Share::Aim { races, execution } => self.part(|most| most, |time| (time / races).max(execution * 3).min(time)).at_most(AIMED),
            Share::Guided => self.part(|most| most.div_ceil(2), |time| time / 2),
            Share::Prediction => self.part(|most| most / 4 * 3, |time| time / 4 * 3),
            Share::OnTop { .. } if is_unlimited => DEFAULT,
            Share::OnTop { used } => {
                let share = |time: Duration| {
                    let left = time.saturating_sub(used).saturating_add(time / 10);
                    if self.executions.is_some() { left } else { left.min(time / 4) }
                };
                Self { executions: self.executions.map(|most| most.div_ceil(4)), time: self.time.map(share) }
            }
            Share::Recheck { schedules } => Self { time: if is_unlimited { DEFAULT.time } else { self.time }, ..self }
                .at_most(schedules.saturating_mul(4).max(LEAST_RECHECK)),
        }
    }

    fn part(self, of_executions: fn(u64) -> u64, of_time: impl Fn(Duration) -> Duration) -> Self {
        match self.executions {
            Some(most) => Self { executions: Some(of_executions(most)), ..self },
            None => Self { time: self.time.map(of_time), ..self },
        }
    }

    /// The same with no more than so many executions.
    pub(crate) fn at_most(self, executions: u64) -> Self {
        Self { executions: Some(self.executions.map_or(executions, |most| most.min(executions))), ..self }
    }

    /// What a finished stage leaves.
    pub(crate) fn less(self, done: &Explored) -> Self {
        Self { executions: self.executions.map(|most| most.saturating_sub(done.counts.executions())), ..self.after(done.time) }
    }

    /// The same with this much less time.
    pub(crate) fn after(self, used: Duration) -> Self {
        Self { time: self.time.map(|time| time.saturating_sub(used)), ..self }
    }

    /// Whether its time is only a safety limit, so that a stage that runs out of it ends the search.
    pub(crate) fn has_safety_limit(self) -> bool {
        self.executions.is_some() && self.time.is_some()
    }

    /// Whether it has room for so many executions, each of which takes this long. A safety limit decides nothing.
    pub(crate) fn fits(self, executions: u32, each: Duration) -> bool {
        self.executions.is_some() || self.time.is_none_or(|time| time >= each * executions)
    }
}

/// A time limit with what confirming and explaining failures may take beyond it.
pub(crate) fn with_overtime(limit: Duration) -> Duration {
    limit.saturating_add(limit / 10).saturating_add(Duration::from_secs(2))
}

#[cfg(test)]
mod tests;
