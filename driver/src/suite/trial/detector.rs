//! A test's runs under the race detector, and the trace that shows its lock-order inversions.

use std::time::Duration;

use explorer::protocol::habits::{Feature, Request};
use explorer::protocol::machine::Pace;
use explorer::protocol::notes::Sign;
use explorer::protocol::setup::Setup;
use explorer::runner::watch::Explored;
use model::report::FailureKind;

use super::{Judged, LEAST_RUN, Trial};
use crate::base::error::Failure;
use crate::check::exploration::{MOST_STEPS, fails, is_failure};
use crate::check::runner::Runner;
use crate::suite::doubts::{self, Origin};
use crate::suite::findings::races;
use crate::suite::findings::suppressions::Suppressions;
use crate::suite::findings::{inversions, warnings};

impl Trial<'_> {
    /// Lists the lock-order inversions of the default schedule.
    pub(super) fn trace(&mut self, time: Duration, judging: Duration) -> Judged {
        let (mut traced, records) = self.runner(self.setup(0), time).trace(&doubts::first_run(&self.setup(0)))?;
        self.detection.inversions = inversions::of(&records, &self.detection.suppressions, &self.sources());
        warnings::take(&mut traced);
        if fails(&traced) { self.judge(traced, Origin::Search(self.first), judging) } else { Ok(None) }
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
        self.seen.execution.unwrap_or(self.seen.spent)
    }

    /// Adds the races of a setup's schedules.
    pub(super) fn detect(&mut self, setup: Setup, time: Duration) -> Judged {
        let setup = if self.seen.polls { setup.at(Pace::Free) } else { setup };
        let mut explored = self.run_briefly(&setup, time)?;
        if self.seen.learn(&explored) {
            return Ok(None);
        }
        self.detection.add(&self.confirming(setup, time), &mut explored, &self.sources())?;
        self.seen.detected = self.seen.detected.with(explored.notes());
        explored.found.failures.retain(|found| is_failure(found) && (found.kind != FailureKind::DataRace || self.options.races));
        if fails(&explored) {
            return self.judge(explored, Origin::Search(self.first), time);
        }
        // Within a shorter limit than the user's, a slow execution looks hung.
        if self.options.step_timeout <= time.max(LEAST_RUN) || !explored.has_hung() {
            self.seen.execution = self.detection.keep(explored).or(self.seen.execution);
        }
        Ok(None)
    }

    /// Adds the races of some schedules on a machine that stalls threads for long. Their failures are left to the search.
    pub(super) fn detect_after_stalls(&mut self, setup: Setup, time: Duration) -> Judged {
        let (mut explored, runner, sources) = (self.run_briefly(&setup, time)?, self.confirming(setup, time), self.sources());
        races::add(&mut self.detection.races, &runner, &mut explored, &self.detection.suppressions, &sources).map(|()| None)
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

    /// The setup that these runs start from. A long test gets coarse schedules.
    pub(super) fn racing(&self, round: u64) -> Setup {
        let setup = self.setup(round).with((!self.options.races).then_some(Request::OnlyNamesRaces));
        if self.seen.length.is_short() { setup } else { setup.with(Feature::Coarse).with(self.seen.learned) }
    }
}
