//! Runs directed executions, each in a process of its own.

use std::fs::File;
use std::time::Instant;

use explorer::protocol::setup::{Sequel, Setup};
use explorer::runner::process::Program as Process;
use explorer::runner::watch::{Explored, Limits, Requested};
use model::ids::{FunctionId, SiteKey, fnv1a, fnv1a_from};
use model::operation::is_standard_library;
use model::prediction::direction::{Adherence, Direction, Request};
use model::program::Program;
use predictor::execution::Execution;

use super::traces;
use crate::base::error::Failure;
use crate::check::exploration;
use crate::check::runner::Runner;

/// One directed execution.
pub(super) struct Run {
    pub(super) direction: Direction,
    pub(super) explored: Explored,
    pub(super) adherence: Adherence,
    /// `None` if the process was killed before it had written its trace.
    pub(super) execution: Option<Execution>,
    pub(super) file: File,
}

pub(super) struct Launcher {
    pub(super) name: String,
    /// With all that earlier executions have taught.
    pub(super) setup: Setup,
    /// Identifies the build and its arguments in a trace.
    pub(super) subject: u64,
    pub(super) started: Instant,
    process: Process,
    functions: Vec<(SiteKey, FunctionId)>,
    limits: Limits,
}

impl Launcher {
    pub(super) fn new(runner: &Runner<'_>, program: &Program) -> Self {
        let sites = program.sites().into_iter().map(|(site, (function, _))| (site, function));
        let arguments = runner.arguments.iter().flat_map(|argument| [argument.as_encoded_bytes(), b"\0"]);
        Self {
            name: runner.name(),
            setup: runner.setup(),
            subject: arguments.fold(fnv1a(runner.gated.identity.as_bytes()), fnv1a_from),
            started: Instant::now(),
            process: runner.process(),
            functions: sites.filter(|&(_, function)| !is_standard_library(&program.function(function).name)).collect(),
            limits: runner.limits,
        }
    }

    /// The limits, less the time that has passed.
    pub(super) fn limits(&self) -> Limits {
        Limits { whole: self.limits.whole.map(|whole| whole.saturating_sub(self.started.elapsed())), ..self.limits }
    }

    pub(super) fn launch(&self, direction: Direction, sequel: Sequel) -> Result<Run, Failure> {
        self.finish(self.start(&direction, sequel)?, direction)
    }

    /// Launches all at once. The results are in the same order.
    pub(super) fn launch_all(&self, directions: Vec<Direction>) -> Result<Vec<Run>, Failure> {
        let started = directions.iter().map(|direction| self.start(direction, Sequel::Nothing)).collect::<Result<Vec<_>, _>>()?;
        started.into_iter().zip(directions).map(|(started, direction)| self.finish(started, direction)).collect()
    }

    fn start(&self, direction: &Direction, sequel: Sequel) -> Result<Requested, Failure> {
        let request = Request::Direct { direction: direction.clone(), subject: self.subject, functions: self.functions.clone() };
        let started = Requested::start(&self.process, &Setup { sequel, ..self.setup.clone() }, &request, self.limits());
        started.map_err(|error| exploration::cannot_run(&self.name, &error))
    }

    fn finish(&self, started: Requested, direction: Direction) -> Result<Run, Failure> {
        let (explored, file) = started.wait(&mut |_| ()).map_err(|error| exploration::cannot_run(&self.name, &error))?;
        let explored = exploration::judge(&self.name, explored)?;
        let (execution, summary) = traces::read(&file).ok().filter(|_| explored.counts.executions() > 0).unzip();
        Ok(Run { direction, explored, adherence: summary.map(|summary| summary.adherence).unwrap_or_default(), execution, file })
    }
}
