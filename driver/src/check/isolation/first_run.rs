//! The executions that show what a test does before it is searched.

use explorer::protocol::habits::Request;
use explorer::protocol::machine::Pace;
use explorer::protocol::setup::Setup;
use explorer::select::config::Name;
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
