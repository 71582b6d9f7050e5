//! Builder methods for `Setup`: each returns the setup with one setting changed.

use model::memory::MemoryModel;

use super::habits::{Feature, Habits};
use super::machine::Pace;
use super::setup::{End, MostSteps, Sequel, Setup};
use crate::select::config::{Config, Name};
use crate::systematic::iterative::Preemptions;

impl Setup {
    /// A search by this strategy without any bound.
    #[must_use]
    pub fn new(name: Name, seed: u64, habits: impl Into<Habits>) -> Self {
        Self::exploring(Config { name, preemptions: Preemptions::Unlimited, executions: None, seed }).under(habits)
    }

    #[must_use]
    pub fn habits(&self) -> Habits {
        Habits::stored(self.habits)
    }

    #[must_use]
    pub fn has(&self, part: impl Into<Habits>) -> bool {
        self.habits().has(part)
    }

    /// With these habits in place of its own.
    #[must_use]
    pub fn under(self, habits: impl Into<Habits>) -> Self {
        Self { habits: habits.into().word(), ..self }
    }

    #[must_use]
    pub fn with(self, part: impl Into<Habits>) -> Self {
        Self { habits: self.habits().with(part).word(), ..self }
    }

    #[must_use]
    pub fn without(self, part: impl Into<Habits>) -> Self {
        Self { habits: self.habits().without(part).word(), ..self }
    }

    #[must_use]
    pub fn at(self, pace: Pace) -> Self {
        Self { habits: self.habits().at(pace).word(), ..self }
    }

    /// In the C11 model, if that is the one asked for.
    #[must_use]
    pub fn in_model(self, model: MemoryModel) -> Self {
        let Config { name, preemptions, .. } = self.strategy;
        let has_bound =
            preemptions != Preemptions::Unlimited || matches!(name, Name::DepthFirst | Name::Delays | Name::Unpruned | Name::ExitBlock(_));
        if model == MemoryModel::C11 { self.with(Feature::C11).with(has_bound.then_some(Feature::EveryStore)) } else { self }
    }

    #[must_use]
    pub fn by(self, name: Name) -> Self {
        Self { strategy: Config { name, ..self.strategy }, ..self }
    }

    /// With this bound on executions in place of its own.
    #[must_use]
    pub fn times(self, executions: impl Into<Option<u64>>) -> Self {
        Self { strategy: Config { executions: executions.into(), ..self.strategy }, ..self }
    }

    /// With this bound on executions, unless its own is lower.
    #[must_use]
    pub fn at_most(self, executions: u64) -> Self {
        let lower = self.strategy.executions.map_or(executions, |own| own.min(executions));
        self.times(lower)
    }

    #[must_use]
    pub fn cut_at(self, steps: u64) -> Self {
        Self { steps: MostSteps::Number(steps), ..self }
    }

    #[must_use]
    pub fn until(self, end: End) -> Self {
        Self { end, ..self }
    }

    /// It spends no time on making the schedules of failures simple.
    #[must_use]
    pub fn unsimplified(self) -> Self {
        Self { sequel: Sequel::Nothing, ..self }
    }
}
