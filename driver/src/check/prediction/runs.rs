//! Runs the executions of one predictive search within its limits, and accumulates their results.

use std::time::Duration;

use explorer::parts::total::{class, nothing, total};
use explorer::protocol::found::FoundFailure;
use explorer::protocol::setup::{End, MostSteps, Sequel};
use explorer::runner::watch::{Explored, Progress};
use model::event::Range;
use model::prediction::direction::{Adherence, Direction};
use model::program::Program;
use model::report::FailureKind;
use predictor::execution::Execution;

use super::launcher::{Launcher, Run};
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::check::runner::Runner;

/// Without `--max-steps`, an execution is cut after so many steps.
const MOST_STEPS: u64 = 2_000_000;
/// The schedules of so many failures are minimized.
const MOST_MINIMIZED: usize = 10;

pub(super) struct Runs<'a> {
    pub(super) runner: &'a Runner<'a>,
    pub(super) launcher: Launcher,
    pub(super) sum: Explored,
    /// The steps of the longest observed execution.
    pub(super) longest: u64,
}

impl<'a> Runs<'a> {
    pub(super) fn new(runner: &'a Runner<'a>, program: &Program) -> Self {
        let mut launcher = Launcher::new(runner, program);
        // So the gate does not repeat an execution that finds more shared memory.
        launcher.setup.end = End::FirstFailure;
        if launcher.setup.steps == MostSteps::AsMeasured {
            launcher.setup.steps = MostSteps::Number(MOST_STEPS);
        }
        Self { runner, launcher, sum: nothing(), longest: 0 }
    }

    pub(super) fn is_out_of_time(&self) -> bool {
        self.runner.is_stopped() || self.launcher.limits().whole == Some(Duration::ZERO)
    }

    /// Whether a limit ends the search.
    pub(super) fn is_over(&self) -> bool {
        self.is_out_of_time()
            || self.runner.setup.strategy.executions.is_some_and(|most| self.sum.counts.executions() >= most)
            || (self.runner.setup.end == End::FirstFailure && self.sum.has_failed())
    }

    /// For how many steps of an execution threads may be paused.
    pub(super) fn patience(&self) -> u64 {
        2 * self.longest + 1000
    }

    /// Runs an execution, and tells later ones what it has learned.
    pub(super) fn observe(&mut self, direction: Direction) -> Result<Run, Failure> {
        let mut run = self.launcher.launch(direction, Sequel::Nothing)?;
        self.count(&mut run)?;
        self.learn(&run);
        Ok(run)
    }

    /// Traces a saved execution again. Its addresses are of no use: they move with the runtime that a release links, and with the size of
    /// the environment. The repetition counts as a schedule only if it fails.
    pub(super) fn repeat(&mut self, saved: &Execution) -> Result<Option<Execution>, Failure> {
        self.longest = saved.length() as u64;
        let direction = Direction { traced: true, patience: self.patience(), ..predictor::repetition(saved) };
        // The gate repeats an execution until its trace has all its shared accesses.
        let end = std::mem::replace(&mut self.launcher.setup.end, End::Strategy);
        let run = self.launcher.launch(direction, Sequel::Nothing);
        self.launcher.setup.end = end;
        let mut run = run?;
        if !run.explored.found.failures.is_empty() {
            self.count(&mut run)?;
        }
        self.learn(&run);
        if run.execution.is_some() && run.adherence != Adherence::Followed {
            self.remark("the program did not follow the saved trace, so predictions are made from the schedule that it took".to_owned());
        }
        Ok(run.execution)
    }

    fn learn(&mut self, run: &Run) {
        let setup = &mut self.launcher.setup;
        if run.execution.is_some() {
            setup.shared.clone_from(&run.explored.found.shared);
        }
        (setup.habits, setup.threads) = (self.sum.habits().with(run.explored.habits()).word(), self.sum.threads.max(run.explored.threads));
        self.longest = self.longest.max(run.explored.steps);
    }

    /// Adds an execution to the sum. Returns whether it failed in a new way.
    pub(super) fn count(&mut self, run: &mut Run) -> Result<bool, Failure> {
        let known = &self.sum.found.failures;
        let is_new = |failure: &&mut FoundFailure| known.iter().all(|other| class(other) != class(failure));
        let mut new = run.explored.found.failures.iter_mut().filter(is_new);
        let new = new.find(|failure| !matches!(failure.kind, FailureKind::StepLimit | FailureKind::DataRace));
        let has_new = new.is_some();
        if let Some(failure) = new.filter(|_| known.len() < MOST_MINIMIZED) {
            self.minimize(&run.direction, &run.explored.found.shared, failure)?;
        }
        // The schedules of earlier failures may be long, so they are not copied for each execution.
        let mut failures = std::mem::take(&mut self.sum.found.failures);
        self.sum = total([&self.sum, &run.explored].into_iter());
        for failure in self.sum.found.failures.drain(..) {
            match failures.iter_mut().find(|known| class(known) == class(&failure)) {
                Some(known) => known.count += failure.count,
                None => failures.push(failure),
            }
        }
        self.sum.found.failures = failures;
        let progress = Progress { schedules: self.sum.counts.schedules, failed: self.sum.counts.failed, estimate: None };
        (self.runner.observer)(Event::Exploring { program: &self.launcher.name, progress });
        Ok(has_new)
    }

    /// Repeats a failing execution with all its scheduling points known, which the minimizer needs.
    fn minimize(&mut self, direction: &Direction, shared: &[Range], failure: &mut FoundFailure) -> Result<(), Failure> {
        let before = std::mem::replace(&mut self.launcher.setup.shared, shared.to_vec());
        let again = self.launcher.launch(Direction { traced: false, ..direction.clone() }, Sequel::Simplify);
        self.launcher.setup.shared = before;
        if let Some(simpler) = again?.explored.found.failures.into_iter().find(|other| class(other) == class(failure)) {
            *failure = FoundFailure { first: failure.first, count: failure.count, ..simpler };
        }
        Ok(())
    }

    pub(super) fn remark(&mut self, text: String) {
        self.sum.found.remarks.push(text.into());
    }

    pub(super) fn finish(self) -> Explored {
        Explored { time: self.launcher.started.elapsed(), timed_out: self.is_out_of_time(), ..self.sum }
    }
}
