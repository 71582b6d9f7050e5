//! One gated build and the ways to run it: a search, a replay, and either with its trace. Every command starts the engine through this.

use std::ffi::OsString;
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use explorer::guided::Guidance;
use explorer::protocol::found::FoundFailure;
use explorer::protocol::habits::Habits;
use explorer::protocol::machine::Machine;
use explorer::protocol::setup::Setup;
use explorer::runner::process::Program as Process;
use explorer::runner::surroundings::Surroundings;
use explorer::runner::watch::{self, Explored, Limits, Progress, Requested};
use explorer::select::config::Name;
use model::report::Build;
use model::trace::Record;
use sandbox::Findings;

use super::budget::Budget;
use super::exploration::{cannot_run, judge, replay_of};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::seeded::Seeded;
use crate::build::gated::{Gated, Subject};
use crate::build::source_files::SourceFiles;
use crate::build::sources::Sources;
use crate::proxy::desk;

/// A build with its arguments and limits. Copies share the build.
#[derive(Clone)]
pub(crate) struct Runner<'a> {
    pub(crate) subject: Arc<Subject>,
    pub(crate) gated: Arc<Gated>,
    pub(crate) arguments: &'a [OsString],
    /// Those of all its runs, the plain ones included.
    pub(crate) surroundings: Surroundings,
    /// What the setups of its searches are derived from.
    pub(crate) setup: Setup,
    /// How long to wait for each run.
    pub(crate) limits: Limits,
    /// When all runs have to end, however many there are.
    pub(crate) end: Option<Instant>,
    /// Where progress goes.
    pub(crate) observer: Observer<'a>,
}

impl<'a> Runner<'a> {
    /// Builds a program with the gate, unless that was done before. Its setup is the portfolio on the default machine, in the default
    /// surroundings.
    pub(crate) fn build(
        subject: impl Into<Arc<Subject>>,
        build: Build,
        arguments: &'a [OsString],
        limits: Limits,
        observer: Observer<'a>,
    ) -> Result<Self, Failure> {
        let (subject, setup) = (subject.into(), Setup::new(Name::Portfolio, 0, Machine::default()));
        let (gated, surroundings) = (subject.gated(build, observer)?.into(), Surroundings::default());
        Ok(Self { gated, subject, arguments, surroundings, setup, limits, end: None, observer })
    }

    /// The same with another setup.
    pub(crate) fn asking(&self, setup: Setup) -> Self {
        Self { subject: Arc::clone(&self.subject), gated: Arc::clone(&self.gated), surroundings: self.surroundings.clone(), setup, ..*self }
    }

    /// The same in other surroundings.
    pub(crate) fn inside(&self, surroundings: Surroundings) -> Self {
        Self { surroundings, ..self.clone() }
    }

    /// Calls `work` with a copy, and also returns what the runs of that have done in their sandboxes.
    pub(crate) fn observe<T>(&self, work: impl FnOnce(&Self) -> T) -> (T, Findings) {
        self.surroundings.observe(|observed| work(&self.inside(observed)))
    }

    /// The same with other limits on executions and time.
    pub(crate) fn within(&self, budget: Budget) -> Self {
        self.asking(self.setup().times(budget.executions)).lasting(budget.time)
    }

    /// The same with another limit on the time of each run.
    pub(crate) fn lasting(self, time: impl Into<Option<Duration>>) -> Self {
        Self { limits: Limits { whole: time.into(), ..self.limits }, ..self }
    }

    /// The same, but an execution is given up no later than after this time without a step.
    pub(crate) fn impatient(self, step: Duration) -> Self {
        Self { limits: Limits { step: self.limits.step.min(step), ..self.limits }, ..self }
    }

    /// A copy, to derive another from.
    pub(crate) fn setup(&self) -> Setup {
        self.setup.clone()
    }

    pub(crate) fn budget(&self) -> Budget {
        Budget { executions: self.setup.strategy.executions, time: self.limits.whole }
    }

    /// The build's name in messages.
    pub(crate) fn name(&self) -> String {
        self.subject.name(self.gated.build).display().to_string()
    }

    pub(crate) fn process(&self) -> Process {
        Process { surroundings: self.surroundings.clone(), ..self.subject.process(&self.gated, self.arguments) }
    }

    pub(crate) fn sources(&self) -> Sources<'_> {
        Sources::of(&self.subject, self.observer)
    }

    pub(crate) fn files(&self) -> SourceFiles {
        SourceFiles::of(&self.subject.project.program, &self.subject.linked)
    }

    /// Whether it is a server under recorded clients. The gate has one search for those, whatever a setup names.
    pub(crate) fn has_clients(&self) -> bool {
        crate::base::starts::recording(self.arguments).is_some()
    }

    /// Whether the user wants all runs to end.
    pub(crate) fn is_stopped(&self) -> bool {
        (self.limits.stop)()
    }

    /// The time until its end.
    pub(crate) fn left(&self) -> Duration {
        self.end.map_or(Duration::MAX, |end| end.saturating_duration_since(Instant::now()))
    }

    /// Searches by its own setup.
    pub(crate) fn run(&self) -> Result<Explored, Failure> {
        self.search(&self.setup)
    }

    pub(crate) fn search(&self, setup: &Setup) -> Result<Explored, Failure> {
        let mut explored = self.launch(setup, |process, limits, show| watch::run(process, setup, limits, show))?;
        Seeded::mark(setup, &mut explored);
        judge(&self.name(), explored)
    }

    pub(crate) fn guided(&self, setup: &Setup, guidance: &Guidance) -> Result<Explored, Failure> {
        judge(&self.name(), self.launch(setup, |process, limits, show| watch::guided(process, setup, guidance, limits, show))?)
    }

    /// Follows the schedule of a failure.
    pub(crate) fn replay(&self, found: &FoundFailure, habits: Habits) -> Result<Explored, Failure> {
        self.search(&replay_of(found, habits))
    }

    /// A search or a replay, with the full trace of its last execution.
    pub(crate) fn trace(&self, setup: &Setup) -> Result<(Explored, Vec<Record>), Failure> {
        let mut trace = Vec::new();
        let explored = self.launch(setup, |process, limits, _| {
            let explored;
            (explored, trace) = watch::records(process, setup, limits)?;
            Ok(explored)
        })?;
        Ok((judge(&self.name(), explored)?, trace))
    }

    /// A search by its own setup that `start` gives a further request. How the engine has ended is not judged.
    pub(crate) fn request(&self, start: impl FnOnce(&Process, &Setup, Limits) -> io::Result<Requested>) -> Result<Explored, Failure> {
        self.launch(&self.setup, |process, limits, show| Ok(start(process, &self.setup, limits)?.wait(show)?.0))
    }

    fn launch(
        &self,
        setup: &Setup,
        run: impl FnOnce(&Process, Limits, &mut dyn FnMut(Progress)) -> io::Result<Explored>,
    ) -> Result<Explored, Failure> {
        let (name, limits) = (self.name(), if self.end.is_some() { within(self.limits, self.left()) } else { Some(self.limits) });
        let Some(limits) = limits else { return Ok(Explored::too_late(setup)) };
        let mut counted = 0;
        let mut show = |progress: Progress| {
            self.gated.schedules.fetch_add(progress.schedules.saturating_sub(counted), Relaxed);
            counted = progress.schedules;
            (self.observer)(Event::Exploring { program: &name, progress });
        };
        desk::attending(self.arguments, &self.gated.identity, self.process(), |process| {
            run(process, limits, &mut show).map_err(|error| cannot_run(&name, &error))
        })
    }
}

/// The limits of a run that begins with this time left; `None` if it is too late for one.
fn within(limits: Limits, left: Duration) -> Option<Limits> {
    (!left.is_zero()).then(|| Limits { whole: Some(limits.whole.map_or(left, |whole| whole.min(left))), ..limits })
}

#[cfg(test)]
mod tests;
