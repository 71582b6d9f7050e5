//! What the planner knows of one test of a suite, from all its runs so far.

use std::time::Duration;

use explorer::protocol::habits::{Feature, Habits, Learned};
use explorer::protocol::notes::{Notes, Sign};
use explorer::protocol::page::Note;
use explorer::runner::watch::Explored;
use model::memory::MemoryModel;

use super::observations::{Goal, Length};
use crate::check::exploration::{fails, has_ended, has_timers};

/// The schedules that run under the race detector before a search.
pub(crate) const RACE_RUNS: u64 = 16;

/// A test so far, with the options that decide its stages.
#[derive(Default)]
pub(crate) struct TestObservations {
    pub(crate) model: MemoryModel,
    pub(crate) max_schedules: Option<u64>,
    /// Whether a data race is a failure.
    pub(crate) races_fail: bool,
    /// Whether some races are suppressed.
    pub(crate) has_suppressions: bool,
    /// Whether it is a server under recorded clients.
    pub(crate) has_clients: bool,
    /// The time of its earlier turns.
    pub(crate) spent: Duration,
    pub(crate) first_passes: bool,
    pub(crate) length: Length,
    /// The most threads of any of its runs. Searches prepare as many, and need not start over for more.
    pub(crate) threads: u64,
    /// The habits that all its runs ask for.
    pub(crate) habits: Habits,
    /// Those that its runs have learned, and had to start over for.
    pub(crate) learned: Learned,
    /// Whether a run has slept, timed out or polled a clock beside another thread.
    pub(crate) is_timed: bool,
    /// Whether its executions are long only because threads poll while a timer runs.
    pub(crate) polls: bool,
    /// Whether a real server answers it. Its time limits are then for that server, and none is made to end early.
    pub(crate) has_real_peer: bool,
    /// The notes of the detector's runs.
    pub(crate) detected: Notes,
    /// How long one of those took, if one came to its end.
    pub(crate) execution: Option<Duration>,
    /// Whether the search itself fails at a race. If some are suppressed, only the detector's own run does.
    pub(crate) seeks_races: bool,
    /// Whether a schedule with sampled steps came to its end.
    pub(crate) has_sampled: bool,
    /// Whether it has a failure that needs a long stall. All searches after that are on a busy machine.
    pub(crate) is_timing: bool,
    /// Whether that failure may hide one at a timer of the code under test, and no search has looked for that yet.
    pub(crate) may_hide: bool,
    /// Whether more time would add no schedules.
    pub(crate) is_over: bool,
    /// Whether all its schedules are fewer than the detector has run.
    pub(super) is_small: bool,
    /// Whether its last run had too many threads, and has to be repeated.
    pub(super) is_crowded: bool,
    /// Whether its last search ran out of time, hit the step limit or held a thread that polls a clock.
    pub(super) is_cut_short: bool,
}

impl TestObservations {
    /// Takes over what a run shows about later ones. Whether it has to be repeated for that.
    pub(crate) fn learn(&mut self, run: &Explored) -> bool {
        self.is_timed |= has_timers(run) && !self.has_clients;
        self.has_real_peer |= run.shows(Sign::RealPeer);
        self.threads = self.threads.max(run.threads);
        self.learned.add(run.habits());
        self.is_crowded = run.shows(Note::TooManyThreads) && !self.habits.has(Feature::ReusesThreads) && !fails(run);
        if self.is_crowded {
            (self.habits, self.length, self.threads) = (self.habits.with(Feature::ReusesThreads), Length::Unknown, 0);
        }
        self.is_crowded
    }

    /// Takes in a search for this goal. Whether it counts for the verdict.
    pub(crate) fn add(&mut self, goal: Goal, search: &Explored) -> bool {
        let is_void = self.learn(search)
            || match goal {
                Goal::Test | Goal::PollingTest => self.waits_for_peer(),
                // Without an end, the ordinary search can tell more of what keeps the test from it.
                Goal::SampledTest => !has_ended(search) && !fails(search),
                _ => false,
            };
        if !is_void {
            self.has_sampled |= goal == Goal::SampledTest && has_ended(search);
            self.is_cut_short = search.timed_out || search.counts.cut > 0 || search.shows(Note::LateTime);
            self.is_over = !fails(search) && !search.timed_out;
            self.is_small |= !fails(search) && search.is_exhaustive() && search.counts.schedules < RACE_RUNS;
        }
        !is_void
    }

    /// What a search for this goal starts from. The length is that on the machine of [`Goal::Test`].
    pub(crate) fn length_for(&self, goal: Goal) -> Length {
        if goal == Goal::SampledTest || (self.polls && goal != Goal::PollingTest) { Length::Unknown } else { self.length }
    }

    /// Whether a timer that ends early would give a real peer up.
    pub(super) fn waits_for_peer(&self) -> bool {
        self.has_real_peer && self.is_timed
    }

    /// Whether only schedules with sampled steps come to their end.
    pub(super) fn ends_only_sampled(&self) -> bool {
        self.has_sampled && self.execution.is_none()
    }

    /// Whether one run under the detector is known to end within this time.
    pub(super) fn fits(&self, time: Duration) -> bool {
        self.execution.is_some_and(|one| one < time)
    }

    /// How many are.
    pub(super) fn runs_in(&self, time: Duration) -> u64 {
        self.execution.and_then(|one| time.as_nanos().checked_div(one.as_nanos())).map_or(0, |runs| u64::try_from(runs).unwrap_or(u64::MAX))
    }
}
