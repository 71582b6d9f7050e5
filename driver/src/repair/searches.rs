//! Runs the schedule searches for `fix` and for patches, within the limits on executions that the `rounds` module sets.

use std::ffi::OsString;
use std::sync::Arc;
use std::time::{Duration, Instant};

use explorer::protocol::found::FoundFailure;
use explorer::protocol::machine::Pace;
use explorer::protocol::setup::{End, Setup};
use explorer::runner::surroundings::Surroundings;
use explorer::runner::watch::{Explored, Limits};
use explorer::select::config::Name;
use model::memory::MemoryModel;
use model::report::Build;
use model::trace::Record;

use super::rounds::{Rounds, Start};
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::build::gated::Subject;
use crate::check::budget::Budget;
use crate::check::causes::Class;
use crate::check::runner::Runner;
use crate::check::{CheckedBuild, conclusion, exploration, plan, search, stage};

const SCOUTS: u64 = 500;
/// A search shows that a failure is gone if it runs so many times the executions that found it.
pub(crate) const EFFORT: u64 = 3;

/// A failure, with the search that has found it.
pub(crate) struct Failing<'b> {
    pub(crate) class: Class,
    pub(crate) found: &'b FoundFailure,
    pub(crate) explored: &'b Explored,
}

/// How every build is run.
#[derive(Clone, Copy)]
pub(crate) struct Conditions<'a> {
    pub(crate) arguments: &'a [OsString],
    pub(crate) surroundings: &'a Surroundings,
    /// Those of a single execution, such as a replay.
    pub(crate) limits: Limits,
    pub(crate) rounds: &'a Rounds<'a>,
    pub(crate) observer: Observer<'a>,
}

/// What counts as a failure.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Goal {
    Failures,
    DataRacesToo,
    /// Only those that need no more than the short stalls of a busy machine.
    TimelyFailures,
}

impl<'a> Conditions<'a> {
    pub(crate) fn runner(self, subject: impl Into<Arc<Subject>>, build: Build) -> Result<Runner<'a>, Failure> {
        let setup = Setup { outcomes: true, ..Setup::new(Name::Portfolio, self.rounds.seed, self.rounds.machine) };
        let built = Runner::build(subject, build, self.arguments, self.limits, self.observer)?;
        Ok(Runner { setup, surroundings: self.surroundings.clone(), end: self.rounds.end, ..built })
    }

    pub(crate) fn is_stopped(&self) -> bool {
        (self.limits.stop)()
    }

    /// Ask only before work that is then left undone.
    pub(crate) fn is_over(&self) -> bool {
        self.is_stopped() || self.rounds.is_over()
    }

    /// The search that shows a failure to be gone, if it took `first` executions to find.
    pub(crate) fn outlasting(&self, first: u64) -> Budget {
        self.rounds.at_least(1, first.saturating_mul(EFFORT))
    }
}

impl<'a> Rounds<'a> {
    /// The conditions of a test under a command that has this much time.
    pub(crate) fn conditions(
        &'a self,
        arguments: &'a [OsString],
        surroundings: &'a Surroundings,
        time: Duration,
        stop: fn() -> bool,
    ) -> Conditions<'a> {
        Conditions { arguments, surroundings, limits: self.limits(time, stop), rounds: self, observer: self.observer }
    }

    /// Sets the length of all searches from one execution of a build.
    pub(crate) fn measure(&self, runner: &Runner<'_>) -> Result<(), Failure> {
        let (explored, trace) = runner.trace(&runner.setup().by(Name::Pos).times(1).unsimplified())?;
        self.calibrate(if exploration::is_restored(&explored) { Start::Restore } else { Start::Fork }, &trace);
        Ok(())
    }

    /// Has `search` spend a budget, and tells the user if its time runs out.
    pub(crate) fn spend(
        &self,
        runner: &Runner<'_>,
        budget: Budget,
        search: impl FnOnce(&Runner<'_>) -> Result<Explored, Failure>,
    ) -> Result<Explored, Failure> {
        let explored = search(&runner.within(budget))?;
        if explored.timed_out && !runner.is_stopped() {
            self.time_out();
        }
        Ok(explored)
    }

    /// Searches as `check` does in the sequential model.
    pub(crate) fn search(&self, runner: &Runner<'_>, end: End, budget: Budget) -> Result<Explored, Failure> {
        let goal = if self.samples_steps.get() { plan::Goal::SampledTest } else { plan::Goal::Portfolio };
        self.spend(&runner.asking(runner.setup().until(end)), budget, |runner| {
            let mut explored = search::run(runner, goal, MemoryModel::Sequential)?.into_result()?;
            // Later searches of a server begin with the requests that have failed, so they need not be as long.
            explored.found.failures.iter_mut().filter(|_| runner.has_clients()).for_each(|found| found.first = 1);
            Ok(explored)
        })
    }

    /// The same for any goal.
    pub(crate) fn seek(&self, runner: &Runner<'_>, goal: Goal, end: End, budget: Budget) -> Result<Explored, Failure> {
        let setup = match goal {
            Goal::Failures => return self.search(runner, end, budget),
            Goal::DataRacesToo => Setup { races: true, outcomes: false, ..runner.setup() },
            Goal::TimelyFailures => runner.setup().by(Name::Pos).at(Pace::Busy),
        };
        self.spend(&runner.asking(setup.until(end)), budget, |runner| runner.run())
    }

    /// A search of [`Self::search`] that found nothing, with what `check` adds to it in a memory model.
    pub(crate) fn in_model(&self, runner: &Runner<'_>, explored: Explored, model: MemoryModel) -> Result<Explored, Failure> {
        self.spend(runner, self.round(), |runner| search::in_model(runner, model, explored.into())?.into_result())
    }

    /// The traces of those of so many random schedules that pass.
    pub(crate) fn passing(&self, runner: &Runner<'_>, samples: u64) -> Result<impl Iterator<Item = Result<Vec<Record>, Failure>>, Failure> {
        // Without knowing which memory is shared, one schedule alone has too few scheduling points.
        let scouts = self.executions(if runner.has_clients() { 1 } else { self.length().div_ceil(4).min(SCOUTS) });
        let scouted = self.spend(&runner.asking(runner.setup().unsimplified()), scouts, |runner| runner.run())?;
        let (round, started) = (self.round(), Instant::now());
        let is_in_time = move |_: &u64| {
            let is_late = round.time.is_some_and(|time| started.elapsed() > time);
            if is_late {
                self.time_out();
            }
            !is_late
        };
        let numbers = (0..if runner.has_clients() { 1 } else { samples.min(self.length()) }).take_while(is_in_time);
        Ok(numbers.filter_map(move |number| sample(runner, &scouted, self.seed.wrapping_add(number)).transpose()))
    }

    /// The result of a search as `check` gives it, with its schedules stored.
    pub(crate) fn conclude(&self, runner: &Runner<'_>, explored: Explored) -> Result<CheckedBuild, Failure> {
        let (runner, sources) = (&runner.clone().lasting(self.round().time), runner.sources());
        let (checked, stored) = stage::described(runner, conclusion::conclude(runner, &explored, &sources)?, explored, &sources);
        stored.map(|()| checked)
    }
}

/// The trace of one random schedule, if it passes.
pub(crate) fn sample(runner: &Runner<'_>, scouted: &Explored, seed: u64) -> Result<Option<Vec<Record>>, Failure> {
    let name = if seed.is_multiple_of(2) { Name::Pct { depth: 2 } } else { Name::Pos };
    let sampler = Setup::new(name, seed, scouted.habits()).times(1).unsimplified();
    let (explored, trace) =
        runner.trace(&Setup { outcomes: true, shared: scouted.found.shared.clone(), threads: scouted.threads, ..sampler })?;
    Ok((explored.found.failures.is_empty() && !explored.timed_out).then_some(trace))
}
