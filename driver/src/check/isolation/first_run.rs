//! The executions that show what a test does before it is searched.

use explorer::strategy::config::{Config, Name};
use explorer::target::page::{IDLE, STOPS_AT_ONCE};
use explorer::target::setup::{End, MostSteps, Sequel, Setup};
use model::prediction::direction::LONG_STEPS;

/// The setup of a test's first run, from that of its searches: the beginning of the default schedule, on an idle machine.
pub(crate) fn first_run(search: &Setup) -> Setup {
    Setup { steps: MostSteps::Number(LONG_STEPS as u64), ..sampling(search, Name::Pairs, 1) }
}

/// So many whole executions of a sampler, on an idle machine.
pub(crate) fn sampling(search: &Setup, name: Name, executions: u64) -> Setup {
    Setup {
        steps: MostSteps::Number(u64::MAX),
        habits: search.habits | IDLE | STOPS_AT_ONCE,
        end: End::Strategy,
        sequel: Sequel::Nothing,
        ..Setup::exploring(Config { name, executions: Some(executions), ..search.strategy })
    }
}
