//! A test's runs under the race detector, before and after its search, and the schedules that are aimed at its races.

use std::time::{Duration, Instant};

use explorer::target::habits::{Feature, Request};
use explorer::target::machine::Pace;
use explorer::target::notes::Sign;
use explorer::target::setup::Setup;
use explorer::target::watch::Explored;
use model::report::FailureKind;

use super::{Judged, LEAST_RUN, Trial};
use crate::base::error::Failure;
use crate::check::budget::Part;
use crate::check::exploration::{MOST_STEPS, fails, is_failure};
use crate::check::runner::Runner;
use crate::suite::doubts::{self, First, Origin};
use crate::suite::findings::races::{self, RACE_RUNS};
use crate::suite::findings::suppressions::Suppressions;
use crate::suite::findings::{inversions, warnings};

/// The schedules under the race detector that follow the search.
const LATER_RACE_RUNS: u64 = 512;
/// A run under the detector takes up to so many times as long as a test's first run.
const DETECTOR_COST: u32 = 4;

impl Trial<'_> {
    /// Runs some schedules under the race detector, for its `share` of the time that is `left`. A short test gets enough for one, up to
    /// the `whole` of its time, and its default schedule is searched for lock-order inversions.
    pub(in crate::suite) fn detect_races(&mut self, [share, whole]: [Duration; 2], left: Duration) -> Judged {
        self.detection.suppressions = Suppressions::of(self.case)?;
        if self.length.is_short() && self.first == First::Passed && self.spent <= whole {
            let (mut traced, records) = self.runner(self.setup(0), whole.min(left)).trace(&doubts::first_run(&self.setup(0)))?;
            self.detection.inversions = inversions::of(&records, &self.detection.suppressions, &self.sources());
            warnings::take(&mut traced);
            if fails(&traced)
                && let Some(outcome) = self.judge(traced, Origin::Search(self.first), whole)?
            {
                return Ok(Some(outcome));
            }
        }
        self.seeks_races = self.options.races && self.detection.suppressions.is_empty();
        let (listing, least) =
            if self.length.is_short() { (RACE_RUNS, whole.min(self.spent * DETECTOR_COST)) } else { (1, Duration::ZERO) };
        let (begin, habits) = (Instant::now(), self.habits);
        let setup = races::detecting(self.racing(0), if self.options.races && !self.seeks_races { RACE_RUNS.pow(3) } else { listing });
        let left = || left.saturating_sub(begin.elapsed());
        match self.detect(setup, share.max(least).min(left()))? {
            None if habits != self.habits => self.detect_races([share, whole], left()),
            None if self.detection.ended.is_none() && !habits.has(Feature::ReusesThreads) => {
                // A stress test may run for a fixed time.
                if self.detection.notes.has(Sign::AwaitsTimer) {
                    self.detect_after_stalls(races::detecting_at(self.racing(0), Pace::Free), Part::Fallback.of(share).min(left()))?;
                }
                self.detect(races::detecting_unfairly(self.racing(0)), Part::Fallback.of(share).min(left()))
            }
            None if self.detection.notes.has(Sign::LeavesThreads) && self.detection.fits(Part::ExtraRun.of(share)) => {
                let lingering = races::detecting_at(self.racing(0), Pace::Idle).with(Request::Lingers);
                self.detect_after_stalls(lingering, Part::ExtraRun.of(share).min(left())).map(|()| None)
            }
            judged => Ok(judged),
        }
    }

    /// Lists the warnings and lock-order inversions of a first run that has started no thread. Most have none, and are not run again.
    pub(super) fn list_without_threads(&mut self, first: &Runner<'_>, run: &mut Explored) -> Result<(), Failure> {
        let has_cycle = run.shows(Sign::LockCycle);
        if !has_cycle && !warnings::any(run) {
            return Ok(());
        }
        let (suppressions, sources) = (Suppressions::of(self.case)?, self.sources());
        let runner = first.asking(first.setup().cut_at(MOST_STEPS));
        if has_cycle {
            self.detection.inversions = inversions::of(&runner.trace(&runner.setup)?.1, &suppressions, &sources);
        }
        self.detection.warnings.add(&runner, run, &suppressions, &sources)
    }

    /// The time of one of these runs, or what it has taken without coming to an end.
    pub(in crate::suite) fn execution(&self) -> Duration {
        self.detection.execution.unwrap_or(self.spent)
    }

    /// Adds the races of a setup's schedules.
    fn detect(&mut self, setup: Setup, time: Duration) -> Judged {
        let setup = if self.polls { setup.at(Pace::Free) } else { setup };
        let mut explored = self.run_briefly(&setup, time)?;
        if self.learn(&explored) {
            return Ok(None);
        }
        self.detection.add(&self.confirming(setup, time), &mut explored, &self.sources())?;
        explored.found.failures.retain(|found| is_failure(found) && (found.kind != FailureKind::DataRace || self.options.races));
        if fails(&explored) {
            return self.judge(explored, Origin::Search(self.first), time);
        }
        // Within a shorter limit than the user's, a slow execution looks hung.
        if self.options.step_timeout <= time.max(LEAST_RUN) || !explored.has_hung() {
            self.detection.keep(explored);
        }
        Ok(None)
    }

    /// Adds the races of some schedules on a machine that stalls threads for long. Their failures are left to the search.
    /// With `--races` so are their races, since a failure needs a schedule that replays.
    fn detect_after_stalls(&mut self, setup: Setup, time: Duration) -> Result<(), Failure> {
        if self.options.races || (self.options.stop)() {
            return Ok(());
        }

        let (mut explored, runner, sources) = (self.run_briefly(&setup, time)?, self.confirming(setup, time), self.sources());
        races::add(&mut self.detection.races, &runner, &mut explored, &self.detection.suppressions, &sources)
    }

    /// The search of a server, whose races show only in the windows that have them.
    pub(super) fn search_and_list(&mut self, setup: Setup, time: Duration) -> Result<Explored, Failure> {
        let [searched, mut found] = races::beside_search(&self.runner(setup.clone(), time))?;
        let (runner, sources) = (self.confirming(setup, time), self.sources());
        races::add(&mut self.detection.races, &runner, &mut found, &self.detection.suppressions, &sources).map(|()| searched)
    }

    /// Runs a setup for so long, even if an execution takes no step.
    fn run_briefly(&self, setup: &Setup, time: Duration) -> Result<Explored, Failure> {
        self.runner(setup.clone(), time).impatient(time.max(LEAST_RUN)).run()
    }

    /// Lists the races of a search in place of the detector's own.
    pub(super) fn list_races(
        &mut self,
        setup: Setup,
        time: Duration,
        explored: &mut Explored,
        hidden: &Suppressions,
    ) -> Result<(), Failure> {
        let (mut found, runner) = (Vec::new(), self.confirming(setup, time));
        races::add(&mut found, &runner, explored, hidden, &self.sources()).map(|()| self.detection.races = found)
    }

    /// Once, within a part of this time.
    pub(super) fn aim_at_races(&mut self, time: Duration) -> Judged {
        let failed = std::mem::take(&mut self.detection.aims).search(&self.runner(self.racing(0), Part::Aims.of(time)))?;
        failed.map_or(Ok(None), |failed| self.judge(failed, Origin::Search(self.first), time))
    }

    /// The detector's second turn, unless the first had more schedules than the test has. Then the verdict, if the search is over.
    pub(super) fn detect_and_finish(&mut self, time: Duration, round: u64) -> Judged {
        let (begin, mut runs) = (Instant::now(), LATER_RACE_RUNS.min(self.options.max_schedules.unwrap_or(u64::MAX)));
        let left = || time.saturating_sub(begin.elapsed());
        while runs > 0 && self.detection.fits(left()) && !self.is_small && !(self.options.stop)() {
            // A race gets its stacks by a repetition of all runs before it, so long ones go in batches.
            let part = Part::Batch { is_only: self.length.is_short() }.of(time);
            let (batch, limit) = if self.length.is_short() { (runs, part) } else { (self.detection.runs_in(part).clamp(1, runs), left()) };
            if let Some(outcome) = self.detect(races::detecting(self.racing(round + LATER_RACE_RUNS - runs), batch), limit)? {
                return Ok(Some(outcome));
            }
            if let Some(outcome) = self.aim_at_races(left())? {
                return Ok(Some(outcome));
            }
            runs -= batch;
        }
        if self.is_over { self.finish() } else { Ok(None) }
    }

    /// The setup that these runs start from. A long test gets coarse schedules.
    fn racing(&self, round: u64) -> Setup {
        let setup = self.setup(round).with((!self.options.races).then_some(Request::OnlyNamesRaces));
        if self.length.is_short() { setup } else { setup.with(Feature::Coarse).with(self.learned) }
    }
}
