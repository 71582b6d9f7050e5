//! Plans against a scripted engine. No process runs, and each stage takes one second.

use std::time::Duration;

use explorer::parts::total::nothing;
use explorer::strategy::config::Name;
use explorer::target::habits::{Feature, Request};
use explorer::target::machine::Machine;
use explorer::target::notes::Sign;
use explorer::target::page::Note;
use explorer::target::setup::Setup;
use explorer::target::watch::Explored;
use model::memory::MemoryModel;
use model::report::Coverage;

use super::{Goal, Length, Observations, next};
use crate::check::budget::Budget;

const SECOND: Duration = Duration::from_secs(1);

/// Each stage as `STRATEGY EXECUTIONS SECONDS`, with 0 for no limit. `program` says what every stage shows.
fn plan(goal: Goal, length: Length, executions: Option<u64>, program: fn(&Setup, &mut Explored)) -> Vec<String> {
    let mut seen = Observations::new(goal, Setup::new(Name::Portfolio, 0, Machine::default()), MemoryModel::Auto);
    seen.length = length;
    let mut stages = Vec::new();
    while let Some(stage) = next(&seen, &Budget { executions, time: Some(100 * SECOND) }) {
        let mut explored = Explored { steps: 100, threads: 2, time: SECOND, habits: stage.setup.habits, ..nothing() };
        explored.counts.schedules = 1;
        program(&stage.setup, &mut explored);
        let (strategy, model) = (stage.setup.strategy, if stage.setup.has(Feature::C11) { " c11" } else { "" });
        stages.push(format!("{} {} {}{model}", strategy.name, strategy.executions.unwrap_or(0), stage.time.unwrap().as_secs()));
        seen.add(&stage, explored, SECOND);
    }
    stages
}

fn plain(_: &Setup, _: &mut Explored) {}

fn small(_: &Setup, explored: &mut Explored) {
    explored.found.coverage = Some(Coverage::All);
}

fn weak(setup: &Setup, explored: &mut Explored) {
    explored.note(if setup.has(Request::UntilWeak) { Sign::EndedAtWeak } else { Sign::WeakOrders });
}

#[test]
fn the_c11_model_goes_first_unless_the_executions_are_bounded() {
    assert_eq!(plan(Goal::Strategy, Length::Short, None, plain), ["portfolio 0 100"]);
    assert_eq!(plan(Goal::Strategy, Length::Short, None, weak), ["portfolio 0 100", "portfolio 0 25 c11", "portfolio 0 98"]);
    assert_eq!(plan(Goal::Strategy, Length::Short, Some(400), weak), ["portfolio 400 100", "portfolio 100 109 c11"]);
}

#[test]
fn a_program_with_too_many_threads_is_sampled() {
    let crowded = |_: &Setup, explored: &mut Explored| explored.note(Note::TooManyThreads);
    assert_eq!(plan(Goal::Portfolio, Length::Short, None, crowded), ["portfolio 0 100", "pos 1000 99"]);
}

#[test]
fn a_program_that_depends_on_clocks_is_sampled_too() {
    let polling = |_: &Setup, explored: &mut Explored| explored.note(Note::LateTime);
    assert_eq!(plan(Goal::Portfolio, Length::Short, None, polling), ["portfolio 0 100", "pos 1000 25"]);
    assert_eq!(plan(Goal::Portfolio, Length::Short, None, plain), ["portfolio 0 100"]);
}

#[test]
fn a_test_is_searched_by_the_length_of_its_executions() {
    assert_eq!(plan(Goal::Test, Length::Short, None, small), ["dpor 100 50"]);
    assert_eq!(plan(Goal::Test, Length::Short, None, plain), ["dpor 100 50", "portfolio 0 99"]);
    assert_eq!(plan(Goal::Test, Length::Unknown, None, plain), ["random 1 90", "portfolio 0 99"]);
    assert_eq!(plan(Goal::Test, Length::Unknown, None, |_, explored| explored.steps = 500_000), ["random 1 90", "pos 0 99"]);
    assert_eq!(plan(Goal::Test, Length::Takes(100, 3 * SECOND), None, plain), ["pos 0 100"]);
}

#[test]
fn the_samplers_of_a_busy_machine_share_what_is_left() {
    assert_eq!(plan(Goal::BusyTest, Length::Short, None, plain), ["pairs 5000 33", "pos 5000 49", "pct:3 5000 98"]);
    assert_eq!(plan(Goal::BusyTest, Length::Short, None, weak)[..3], ["pairs 5000 33", "pos 5000 25 c11", "pos 5000 49"]);
    assert_eq!(plan(Goal::BusyTest, Length::Unknown, None, |_, explored| explored.time *= 3), ["pos 1 100", "random 5000 99"]);
}

#[test]
fn with_a_bound_on_executions_the_speed_of_the_machine_changes_no_stage() {
    let slow = |_: &Setup, explored: &mut Explored| explored.time *= 3;
    for goal in [Goal::Test, Goal::BusyTest] {
        assert_eq!(plan(goal, Length::Unknown, Some(300), slow), plan(goal, Length::Unknown, Some(300), plain));
    }
    assert_eq!(plan(Goal::BusyTest, Length::Short, Some(300), plain), ["pairs 300 100", "pos 300 99", "pct:3 300 98"]);
}

#[test]
fn a_ladder_ends_at_the_first_search_that_is_enough() {
    assert_eq!(plan(Goal::Scenario { is_sampled: false }, Length::Short, None, small), ["dpor 80 100"]);
    assert_eq!(plan(Goal::Scenario { is_sampled: false }, Length::Short, None, plain), ["dpor 80 100", "pos 60 100"]);
    assert_eq!(plan(Goal::Neighbor, Length::Short, Some(200), plain), ["pairs 1 100", "pos 200 100"]);
    assert_eq!(plan(Goal::Neighbor, Length::Short, Some(200), |_, explored| explored.threads = 1), ["pairs 1 100"]);
}
