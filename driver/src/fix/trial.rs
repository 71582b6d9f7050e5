//! A gated build that `fix` searches and traces.

use std::ffi::OsString;
use std::time::{Duration, Instant};

use explorer::strategy::config::{Config, Name};
use explorer::strategy::iterative::Preemptions;
use explorer::target::found::FoundFailure;
use explorer::target::page::WEAK_ORDERS;
use explorer::target::setup::{End, MostSteps, Sequel, Setup};
use explorer::target::watch::{Explored, Limits};
use model::memory::{MemoryModel, OrderSite, Overrides};
use model::report::Build;
use model::trace::Record;

use super::budget::{Bound, Budget, Start};
use super::memory_orders::{self, Strengthening, Trials};
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::build::gated::{Gated, Subject};
use crate::build::sources::Sources;
use crate::check::causes::Classes;
use crate::check::explanation::Explanation;
use crate::check::exploration::{self, Task};
use crate::check::parts::Joined;
use crate::check::{CheckedBuild, STEP_TIMEOUT, memory, prediction, stage};

const SCOUTS: u64 = 500;

/// How every build is run.
#[derive(Clone, Copy)]
pub(crate) struct Conditions<'a> {
    pub(crate) arguments: &'a [OsString],
    /// Those of a single execution, such as a replay.
    pub(crate) limits: Limits,
    pub(crate) budget: &'a Budget<'a>,
    pub(crate) observer: Observer<'a>,
}

pub(super) struct Trial<'a> {
    pub(super) subject: Subject,
    pub(super) gated: Gated,
    pub(super) conditions: Conditions<'a>,
    /// Lent to explanations, whose replays have setups of their own.
    replaying: Setup,
}

/// The limits of a single execution, under a command that has this much time.
pub(crate) fn limits(time: Duration, stop: fn() -> bool) -> Limits {
    Limits { whole: Some(time.max(STEP_TIMEOUT)), step: STEP_TIMEOUT, stop }
}

impl<'a> Trial<'a> {
    pub(super) fn build(subject: Subject, build: Build, conditions: Conditions<'a>) -> Result<Self, Failure> {
        let replaying = exploration::replaying(Vec::new(), None, 0);
        Ok(Self { gated: subject.gated(build, conditions.observer)?, subject, conditions, replaying })
    }

    /// Sets the length of all searches from one execution of this build.
    pub(super) fn calibrate(&self) -> Result<(), Failure> {
        let strategy = Config { name: Name::Pos, executions: Some(1), ..self.searching().strategy };
        let (explored, trace) = self.records(&Setup { strategy, sequel: Sequel::Nothing, ..self.searching() })?;
        self.conditions.budget.calibrate(if exploration::is_restored(&explored) { Start::Restore } else { Start::Fork }, &trace);
        Ok(())
    }

    pub(super) fn searching(&self) -> Setup {
        let seed = self.conditions.budget.seed;
        let strategy = Config { name: Name::Portfolio, preemptions: Preemptions::Unlimited, executions: None, seed };
        Setup { steps: MostSteps::AsMeasured, outcomes: true, ..self.conditions.budget.machine.exploring(strategy) }
    }

    pub(super) fn task<'t>(&'t self, setup: &'t Setup) -> Task<'t> {
        let Conditions { arguments, limits, observer, .. } = self.conditions;
        Task { subject: &self.subject, gated: &self.gated, arguments, setup, limits, end: None, observer }
    }

    pub(super) fn explain(&self, explored: &Explored, found: &FoundFailure) -> Explanation<'_> {
        Explanation::of(&self.task(&self.replaying), found, explored.habits)
    }

    /// Runs a search within a bound.
    pub(super) fn within(
        &self,
        bound: Bound,
        setup: Setup,
        search: impl FnOnce(&Task<'_>) -> Result<Explored, Failure>,
    ) -> Result<Explored, Failure> {
        let Conditions { limits, budget, .. } = self.conditions;
        let setup = Setup { strategy: Config { executions: Some(bound.executions), ..setup.strategy }, ..setup };
        let explored = search(&Task { limits: Limits { whole: Some(bound.time), ..limits }, ..self.task(&setup) })?;
        budget.note(&explored, limits.stop);
        Ok(explored)
    }

    /// Searches as `check` does.
    pub(super) fn search(&self, end: End, bound: Bound) -> Result<Explored, Failure> {
        self.within(bound, Setup { end, ..self.searching() }, |task| {
            let Joined { explored, saved } = prediction::portfolio(task)?;
            saved.map(|()| explored)
        })
    }

    /// A search of [`Trial::search`] that found nothing, with what `check` adds to it in a memory model.
    pub(super) fn in_model(&self, explored: Explored, model: MemoryModel) -> Result<Explored, Failure> {
        self.within(self.conditions.budget.round(), memory::in_model(self.searching(), model), |task| {
            if model == MemoryModel::C11 && explored.notes & WEAK_ORDERS != 0 {
                return exploration::run(task);
            }
            Ok(memory::followed_by_share(task, model, Joined { explored, saved: Ok(()) })?.explored)
        })
    }

    /// Stronger memory orders for its weak-memory failures, if it has any.
    pub(super) fn strengthen(&self, may_change: impl Fn(&OrderSite) -> bool) -> Result<Option<Strengthening>, Failure> {
        let setup = memory_orders::searching(self.conditions.budget);
        Trials::new(self.task(&setup), Classes::new(), self.conditions.budget).strengthen(may_change)
    }

    /// A search for weak-memory failures besides the `others`.
    pub(super) fn weak_failures(&self, others: Classes) -> Result<Explored, Failure> {
        let budget = self.conditions.budget;
        Trials::new(self.task(&memory_orders::searching(budget)), others, budget).search(&Overrides::default(), budget.round())
    }

    pub(super) fn all_weak_failures(&self) -> Result<Explored, Failure> {
        let budget = self.conditions.budget;
        Trials::new(self.task(&memory_orders::searching(budget)), Classes::new(), budget).search_on(budget.round())
    }

    pub(super) fn records(&self, setup: &Setup) -> Result<(Explored, Vec<Record>), Failure> {
        exploration::trace(&self.task(setup))
    }

    /// The traces of those of so many random schedules that pass.
    pub(super) fn passing(&self, samples: u64) -> Result<impl Iterator<Item = Result<Vec<Record>, Failure>>, Failure> {
        let budget = self.conditions.budget;
        // Without knowing which memory is shared, one schedule alone has too few scheduling points.
        let scouts = budget.executions(budget.round().executions.div_ceil(4).min(SCOUTS));
        let scouted = self.within(scouts, Setup { sequel: Sequel::Nothing, ..self.searching() }, exploration::run)?;
        let (round, started) = (budget.round(), Instant::now());
        let is_in_time = move |_: &u64| {
            let is_late = started.elapsed() > round.time;
            if is_late {
                budget.time_out();
            }
            !is_late
        };
        let numbers = (0..samples.min(round.executions)).take_while(is_in_time);
        Ok(numbers.filter_map(move |number| self.sample(&scouted, budget.seed.wrapping_add(number)).transpose()))
    }

    /// The trace of one random schedule, if it passes.
    fn sample(&self, scouted: &Explored, seed: u64) -> Result<Option<Vec<Record>>, Failure> {
        let name = if seed.is_multiple_of(2) { Name::Pct { depth: 2 } } else { Name::Pos };
        let strategy = Config { name, preemptions: Preemptions::Unlimited, executions: Some(1), seed };
        let (explored, trace) = self.records(&Setup {
            strategy,
            sequel: Sequel::Nothing,
            shared: scouted.found.shared.clone(),
            habits: scouted.habits,
            threads: scouted.threads,
            ..self.searching()
        })?;
        Ok((explored.found.failures.is_empty() && !explored.timed_out).then_some(trace))
    }

    /// The text of a failure's schedule file.
    pub(super) fn schedule(&self, explored: &Explored, found: &FoundFailure, sources: &Sources<'_>) -> String {
        exploration::schedule(&self.task(&self.searching()), explored, found, sources).to_string()
    }

    /// The result of a search as `check` gives it, with its schedules stored.
    pub(super) fn conclude(&self, explored: Explored) -> Result<CheckedBuild, Failure> {
        let (setup, sources) = (self.searching(), Sources::of(&self.subject, self.conditions.observer));
        let task =
            Task { limits: Limits { whole: Some(self.conditions.budget.round().time), ..self.conditions.limits }, ..self.task(&setup) };
        let (checked, stored) = stage::described(&task, exploration::conclude(&task, &explored, &sources)?, explored, &sources);
        stored.map(|()| checked)
    }
}
