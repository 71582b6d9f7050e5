//! Handles failing schedules that are too long to store. The file holds the random search's parameters instead, and a replay reruns it.

use std::fmt;

use explorer::protocol::found::FoundFailure;
use explorer::protocol::habits::{Habits, Request};
use explorer::protocol::message::Message;
use explorer::protocol::setup::{End, MostSteps, Setup};
use explorer::runner::watch::Explored;
use explorer::select::config::{Config, Name};
use model::report::FailureKind;

/// A longer schedule may not fit a file that `replay` reads.
const MOST_STEPS: usize = 1_000_000;

/// All that decides the executions of a sampler.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Seeded {
    name: Name,
    seed: u64,
    executions: u64,
    steps: u64,
    threads: u64,
    habits: Habits,
}

impl Seeded {
    /// After a sampler has run: takes the steps out of failures that have too many, and notes the search.
    pub(crate) fn mark(setup: &Setup, explored: &mut Explored) {
        let MostSteps::Number(steps) = setup.steps else { return };
        let (Config { name, seed, .. }, habits) = (setup.strategy, setup.habits().without(Request::Warns));
        let is_long = |found: &&mut FoundFailure| {
            !matches!(found.kind, FailureKind::DataRace | FailureKind::StepLimit)
                && (found.steps.is_empty() || found.steps.len() > MOST_STEPS)
        };
        for found in explored.found.failures.iter_mut().filter(|_| habits.has(Request::StopsAtOnce)).filter(is_long) {
            (found.steps, found.minimized, found.critical) = (Vec::new(), None, None);
            let seeded = Self { name, seed, executions: found.first, steps, threads: setup.threads, habits };
            explored.found.remarks.push(Message::Search(seeded.to_string()));
        }
    }

    /// The search of a failure without a schedule.
    pub(crate) fn of(explored: &Explored, found: &FoundFailure) -> Option<Self> {
        let search = |message: &Message| if let Message::Search(search) = message { Self::read(search) } else { None };
        explored.found.remarks.iter().filter(|_| found.steps.is_empty()).find_map(search)
    }

    /// Reads the `strategy` line of a schedule.
    pub(crate) fn read(text: &str) -> Option<Self> {
        let mut words = text.split(' ');
        let name = words.next()?.parse().ok()?;
        let mut next = |key: &str| words.next()?.strip_prefix(key)?.parse().ok();
        Some(Self {
            name,
            seed: next("seed=")?,
            executions: next("executions=")?,
            steps: next("steps=")?,
            threads: next("threads=")?,
            habits: Habits::stored(next("habits=")?),
        })
    }

    pub(crate) fn setup(self) -> Setup {
        let Self { name, seed, executions, steps, threads, habits } = self;
        Setup { threads, ..Setup::new(name, seed, habits).times(executions).cut_at(steps).until(End::FirstFailure).unsimplified() }
    }
}

impl fmt::Display for Seeded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, seed, executions, steps, threads, habits } = self;
        write!(f, "{name} seed={seed} executions={executions} steps={steps} threads={threads} habits={}", habits.word())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_reads_back_and_a_plain_strategy_is_none() {
        let seeded =
            Seeded { name: Name::Pct { depth: 3 }, seed: 1, executions: 2, steps: u64::MAX, threads: 4, habits: Habits::stored(5) };
        assert_eq!([&seeded.to_string(), "pos", "pos seed=x"].map(Seeded::read), [Some(seeded), None, None]);
    }
}
