//! An unhardened build as the search for patches explores and traces it.

use std::ffi::OsString;
use std::path::Path;
use std::time::{Duration, Instant};

use explorer::strategy::config::{Config, Name};
use explorer::strategy::iterative::Preemptions;
use explorer::target::found::FoundFailure;
use explorer::target::setup::{End, MostSteps, Setup};
use explorer::target::watch::{Explored, Limits};
use inference::remedy::UserCode;
use model::constraint::Constraint;
use model::program::Program;
use model::report::Build;
use model::trace::Record;

use super::memory_orders::{Classes, Strengthening};
use super::proposals;
use super::trial::{Conditions, Trial, steps};
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::build::gated::{Gated, Subject};
use crate::build::sources::Sources;
use crate::check::callers::Callers;
use crate::check::exploration::{self, Task, replaying};

/// Passing executions that are traced, and the random schedules tried to get them.
const PASSING: usize = 12;
const SAMPLES: u64 = 48;

pub(crate) struct Probe<'a> {
    trial: Trial<'a>,
    pub(crate) gated: Gated,
    conditions: Conditions<'a>,
}

/// What counts as a failure.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Goal {
    Failures,
    DataRacesToo,
}

impl<'a> Probe<'a> {
    pub(crate) fn build(subject: Subject, arguments: &'a [OsString], limits: Limits, observer: Observer<'a>) -> Result<Self, Failure> {
        let (gated, conditions) = (subject.gated(Build::Original, observer)?, Conditions { arguments, limits, observer });
        Ok(Self { trial: Trial::build(subject, Build::Original, conditions)?, gated, conditions })
    }

    pub(crate) fn subject(&self) -> &Subject {
        &self.trial.subject
    }

    fn task<'t>(&'t self, setup: &'t Setup) -> Task<'t> {
        let Conditions { arguments, limits, observer } = self.conditions;
        Task { subject: self.subject(), gated: &self.gated, arguments, setup, limits, observer }
    }

    pub(crate) fn search(&self, goal: Goal, end: End, time: Duration) -> Result<Explored, Failure> {
        if goal == Goal::Failures {
            return self.trial.search(end, time);
        }
        let strategy = Config { name: Name::Portfolio, preemptions: Preemptions::Unlimited, executions: None, seed: 0 };
        let setup = Setup { steps: MostSteps::AsMeasured, races: true, end, ..Setup::exploring(strategy) };
        exploration::run(&Task { limits: Limits { whole: Some(time), ..self.conditions.limits }, ..self.task(&setup) })
    }

    /// Stronger memory orders for its weak-memory failures, if it has any.
    pub(crate) fn strengthen(&self, round: Duration, deadline: Instant) -> Result<Option<Strengthening>, Failure> {
        self.trial.strengthen(|_| true, round, deadline)
    }

    /// A search for weak-memory failures besides the `others`.
    pub(crate) fn weak_failures(&self, others: Classes, round: Duration) -> Result<Explored, Failure> {
        self.trial.weak_failures(others, round)
    }

    /// Stores a search as `check` would, for reports and for `replay`.
    pub(crate) fn store(&self, explored: &Explored, time: Duration) -> Result<(), Failure> {
        self.trial.conclude(explored.clone(), time).map(drop)
    }

    /// Whether a search found no failure, and `check` would call it complete.
    pub(crate) fn is_complete(&self, explored: &Explored) -> bool {
        let strategy = Config { name: Name::Portfolio, preemptions: Preemptions::Unlimited, executions: None, seed: 0 };
        let (setup, sources) = (Setup::exploring(strategy), Sources::of(self.subject(), self.conditions.observer));
        // Without a failure, no schedule is written to the folder.
        explored.found.failures.is_empty()
            && exploration::conclude_in(Path::new(""), &self.task(&setup), String::new(), explored, &sources).result.complete
    }

    /// Where a failure is; inside the C++ library, the user's call that led there.
    pub(crate) fn location(&self, found: &FoundFailure, habits: u64) -> String {
        let (setup, sources) = (replay(found, habits), Sources::of(self.subject(), self.conditions.observer));
        exploration::location(&Callers::of(&self.task(&setup), &setup, found.site, &sources).failure(found), &sources)
    }

    /// The trace of a failure, with its critical step.
    pub(crate) fn failing(&self, found: &FoundFailure, habits: u64) -> Result<(Vec<Record>, u32), Failure> {
        let critical = u32::try_from(found.critical.unwrap_or(steps(found).len() as u64)).unwrap_or(u32::MAX);
        Ok((self.trial.records(&replay(found, habits))?.1, critical))
    }

    /// Hands over the traces of some random executions that pass.
    pub(crate) fn passing(&self, time: Duration, mut add: impl FnMut(&[Record])) -> Result<(), Failure> {
        let (scouted, started) = (self.trial.scout(time / 4)?, Instant::now());
        let traces = (0..SAMPLES).take_while(|_| started.elapsed() < time).filter_map(|seed| self.trial.sample(&scouted, seed).transpose());
        traces.take(PASSING).try_for_each(|trace| trace.map(|trace| add(&trace)))
    }

    /// The locks that would exclude a failure's schedule, the best first.
    pub(crate) fn exclusions(&self, program: &Program, found: &FoundFailure, habits: u64) -> Result<Vec<Constraint>, Failure> {
        let [locks, _] = proposals::propose(&self.trial, &UserCode::of(program), (found, habits), &[])?;
        Ok(locks)
    }
}

fn replay(found: &FoundFailure, habits: u64) -> Setup {
    replaying(steps(found).to_vec(), Some(found.kind), habits)
}
