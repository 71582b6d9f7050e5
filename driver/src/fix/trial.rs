//! A gated build that `fix` searches and traces.

use std::ffi::OsString;
use std::time::{Duration, Instant};

use explorer::strategy::config::{Config, Name};
use explorer::strategy::iterative::Preemptions;
use explorer::target::found::{FoundFailure, TakenStep};
use explorer::target::page::WEAK_ORDERS;
use explorer::target::setup::{End, MostSteps, Sequel, Setup};
use explorer::target::watch::{Explored, Limits};
use model::memory::{MemoryModel, OrderSite, Overrides};
use model::report::Build;
use model::trace::Record;

use super::memory_orders::{self, Classes, Strengthening, Trials};
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::build::gated::{Gated, Subject};
use crate::build::sources::Sources;
use crate::check::exploration::{self, Task};
use crate::check::parts::Joined;
use crate::check::{CheckedBuild, memory, prediction, stage};

const SCOUTS: u64 = 500;

/// How every build is run.
#[derive(Clone, Copy)]
pub(super) struct Conditions<'a> {
    pub(super) arguments: &'a [OsString],
    pub(super) limits: Limits,
    pub(super) observer: Observer<'a>,
}

pub(super) struct Trial<'a> {
    pub(super) subject: Subject,
    gated: Gated,
    conditions: Conditions<'a>,
}

impl<'a> Trial<'a> {
    pub(super) fn build(subject: Subject, build: Build, conditions: Conditions<'a>) -> Result<Self, Failure> {
        Ok(Self { gated: subject.gated(build, conditions.observer)?, subject, conditions })
    }

    fn task<'t>(&'t self, setup: &'t Setup) -> Task<'t> {
        let Conditions { arguments, limits, observer } = self.conditions;
        Task { subject: &self.subject, gated: &self.gated, arguments, setup, limits, observer }
    }

    fn timed<'t>(&'t self, setup: &'t Setup, time: Duration) -> Task<'t> {
        Task { limits: Limits { whole: Some(time), ..self.conditions.limits }, ..self.task(setup) }
    }

    /// Searches as `check` does.
    pub(super) fn search(&self, end: End, time: Duration) -> Result<Explored, Failure> {
        let Joined { explored, saved } = prediction::portfolio(&self.timed(&Setup { end, ..searching() }, time))?;
        saved.map(|()| explored)
    }

    /// A search of [`Trial::search`] that found nothing, with what `check` adds to it in a memory model.
    pub(super) fn in_model(&self, explored: Explored, model: MemoryModel, time: Duration) -> Result<Explored, Failure> {
        let setup = memory::in_model(searching(), model);
        if model == MemoryModel::C11 && explored.notes & WEAK_ORDERS != 0 {
            return exploration::run(&self.timed(&setup, time));
        }
        Ok(memory::followed_by_share(&self.timed(&setup, time), model, Joined { explored, saved: Ok(()) })?.explored)
    }

    /// Stronger memory orders for its weak-memory failures, if it has any.
    pub(super) fn strengthen(
        &self,
        may_change: impl Fn(&OrderSite) -> bool,
        round: Duration,
        deadline: Instant,
    ) -> Result<Option<Strengthening>, Failure> {
        Trials::new(self.task(&memory_orders::searching()), Classes::new(), round).strengthen(may_change, deadline)
    }

    /// A search for weak-memory failures besides the `others`.
    pub(super) fn weak_failures(&self, others: Classes, round: Duration) -> Result<Explored, Failure> {
        Trials::new(self.task(&memory_orders::searching()), others, round).search(&Overrides::default(), None)
    }

    pub(super) fn records(&self, setup: &Setup) -> Result<(Explored, Vec<Record>), Failure> {
        exploration::trace(&self.task(setup))
    }

    /// A short search that reports which memory is shared. Without that, one schedule alone has too few scheduling points.
    pub(super) fn scout(&self, time: Duration) -> Result<Explored, Failure> {
        let setup = Setup { strategy: Config { executions: Some(SCOUTS), ..searching().strategy }, sequel: Sequel::Nothing, ..searching() };
        exploration::run(&self.timed(&setup, time))
    }

    /// The trace of one random schedule, if it passes.
    pub(super) fn sample(&self, scouted: &Explored, seed: u64) -> Result<Option<Vec<Record>>, Failure> {
        let name = if seed.is_multiple_of(2) { Name::Pct { depth: 2 } } else { Name::Pos };
        let strategy = Config { name, preemptions: Preemptions::Unlimited, executions: Some(1), seed };
        let (explored, trace) = self.records(&Setup {
            strategy,
            sequel: Sequel::Nothing,
            shared: scouted.found.shared.clone(),
            habits: scouted.habits,
            threads: scouted.threads,
            ..searching()
        })?;
        Ok((explored.found.failures.is_empty() && !explored.timed_out).then_some(trace))
    }

    /// The text of a failure's schedule file.
    pub(super) fn schedule(&self, explored: &Explored, found: &FoundFailure, sources: &Sources<'_>) -> String {
        exploration::schedule(&self.task(&searching()), explored, found, sources).to_string()
    }

    /// The result of a search as `check` gives it, with its schedules stored.
    pub(super) fn conclude(&self, explored: Explored, time: Duration) -> Result<CheckedBuild, Failure> {
        let (setup, sources) = (searching(), Sources::of(&self.subject, self.conditions.observer));
        let task = self.timed(&setup, time);
        let (checked, stored) = stage::described(&task, exploration::conclude(&task, &explored, &sources)?, explored, &sources);
        stored.map(|()| checked)
    }
}

fn searching() -> Setup {
    let strategy = Config { name: Name::Portfolio, preemptions: Preemptions::Unlimited, executions: None, seed: 0 };
    Setup { steps: MostSteps::AsMeasured, outcomes: true, ..Setup::exploring(strategy) }
}

/// The simplest schedule of a failure.
pub(super) fn steps(found: &FoundFailure) -> &[TakenStep] {
    found.minimized.as_ref().unwrap_or(&found.steps)
}
