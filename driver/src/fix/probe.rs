//! An unhardened build as the search for patches explores and traces it.

use std::path::Path;

use explorer::strategy::config::{Config, Name};
use explorer::target::found::FoundFailure;
use explorer::target::machine::Pace;
use explorer::target::setup::{End, Setup};
use explorer::target::watch::Explored;
use model::report::Build;
use model::trace::Record;

use super::budget::Bound;
use super::memory_orders::Strengthening;
use super::trial::{Conditions, Trial};
use crate::base::error::Failure;
use crate::build::gated::{Gated, Subject};
use crate::build::sources::Sources;
use crate::check::causes::Classes;
use crate::check::explanation::Explanation;
use crate::check::exploration;
use crate::check::verdict::timing;

/// Passing executions that are traced, and the random schedules tried to get them.
const PASSING: usize = 12;
const SAMPLES: u64 = 48;

pub(crate) struct Probe<'a> {
    trial: Trial<'a>,
}

/// What counts as a failure.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Goal {
    Failures,
    DataRacesToo,
    /// Only those for which no sleep or timeout has to end early.
    TimelyFailures,
}

impl<'a> Probe<'a> {
    pub(crate) fn build(subject: Subject, conditions: Conditions<'a>) -> Result<Self, Failure> {
        Ok(Self { trial: Trial::build(subject, Build::Original, conditions)? })
    }

    /// The same for the unedited program, which sets the length of all searches.
    pub(crate) fn first(subject: Subject, conditions: Conditions<'a>) -> Result<Self, Failure> {
        Self::build(subject, conditions).and_then(|probe| probe.trial.calibrate().map(|()| probe))
    }

    pub(crate) fn subject(&self) -> &Subject {
        &self.trial.subject
    }

    pub(crate) fn gated(&self) -> &Gated {
        &self.trial.gated
    }

    pub(crate) fn sources(&self) -> Sources<'_> {
        Sources::of(self.subject(), self.trial.conditions.observer)
    }

    pub(crate) fn search(&self, goal: Goal, end: End, bound: Bound) -> Result<Explored, Failure> {
        match goal {
            Goal::Failures => self.trial.search(end, bound),
            Goal::DataRacesToo => {
                self.trial.within(bound, Setup { races: true, outcomes: false, end, ..self.trial.searching() }, exploration::run)
            }
            Goal::TimelyFailures => {
                let setup = self.trial.searching();
                let strategy = Config { name: Name::Pos, ..setup.strategy };
                self.trial.within(bound, Setup { habits: Pace::Timely.applied_to(setup.habits), strategy, end, ..setup }, exploration::run)
            }
        }
    }

    /// Whether a failure only happens if a sleep or a timeout ends early.
    pub(crate) fn needs_early_timer(&self, explored: &Explored, found: &FoundFailure) -> Result<bool, Failure> {
        timing::needs_early_timer(&self.trial.task(&self.trial.searching()), explored, found)
    }

    /// The text of a failure's schedule file.
    pub(crate) fn schedule(&self, explored: &Explored, found: &FoundFailure) -> String {
        self.trial.schedule(explored, found, &self.sources())
    }

    /// Stronger memory orders for its weak-memory failures, if it has any.
    pub(crate) fn strengthen(&self) -> Result<Option<Strengthening>, Failure> {
        self.trial.strengthen(|_| true)
    }

    /// A search for weak-memory failures besides the `others`.
    pub(crate) fn weak_failures(&self, others: Classes) -> Result<Explored, Failure> {
        self.trial.weak_failures(others)
    }

    /// A search for them that goes on after the first.
    pub(crate) fn all_weak_failures(&self) -> Result<Explored, Failure> {
        self.trial.all_weak_failures()
    }

    /// Stores a search as `check` would, for reports and for `replay`.
    pub(crate) fn store(&self, explored: &Explored) -> Result<(), Failure> {
        self.trial.conclude(explored.clone()).map(drop)
    }

    /// Whether a search found no failure, and `check` would call it complete.
    pub(crate) fn is_complete(&self, explored: &Explored) -> bool {
        let (setup, sources) = (self.trial.searching(), self.sources());
        // Without a failure, no schedule is written to the folder.
        explored.found.failures.is_empty()
            && exploration::conclude_in(Path::new(""), &self.trial.task(&setup), String::new(), explored, &sources).result.complete
    }

    pub(crate) fn explain(&self, explored: &Explored, found: &FoundFailure) -> Explanation<'_> {
        self.trial.explain(explored, found)
    }

    /// Hands over the traces of some random executions that pass.
    pub(crate) fn passing(&self, mut add: impl FnMut(&[Record])) -> Result<(), Failure> {
        self.trial.passing(SAMPLES)?.take(PASSING).try_for_each(|trace| trace.map(|trace| add(&trace)))
    }
}
