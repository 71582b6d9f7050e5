//! The executions that show what a test does before it is searched.

use explorer::strategy::config::Name;
use explorer::target::habits::Request;
use explorer::target::machine::Pace;
use explorer::target::setup::Setup;
use model::prediction::direction::LONG_STEPS;

/// The setup of a test's first run, from that of its searches: the beginning of the default schedule, on an idle machine.
pub(crate) fn first_run(search: &Setup) -> Setup {
    sampling(search, Name::Pairs, 1).cut_at(LONG_STEPS as u64)
}

/// So many whole executions of a sampler, on an idle machine.
pub(crate) fn sampling(search: &Setup, name: Name, executions: u64) -> Setup {
    let sampler = Setup::exploring(search.strategy).by(name).times(executions).cut_at(u64::MAX).unsimplified();
    sampler.under(search.habits()).at(Pace::Idle).with(Request::StopsAtOnce)
}
