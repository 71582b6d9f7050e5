//! Plans against a scripted engine. No process runs, and each stage takes one second.

use std::time::Duration;

use explorer::parts::total::nothing;
use explorer::protocol::habits::{Feature, Request};
use explorer::protocol::machine::Machine;
use explorer::protocol::notes::Sign;
use explorer::protocol::page::Note;
use explorer::protocol::setup::Setup;
use explorer::runner::watch::Explored;
use explorer::select::config::Name;
use model::memory::MemoryModel;
use model::report::Coverage;

use super::{Agenda, Goal, Length, Observations, TestObservations, Turn, Work, next};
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

/// Each stage of a turn of 100 seconds as `WORK ROUND SECONDS`. `program` says what every search shows.
fn turn(turn: Turn, mut test: TestObservations, program: fn(Goal, &mut Explored)) -> Vec<String> {
    let (mut agenda, mut now, mut stages) = (Agenda::new(turn, 100 * SECOND), Duration::ZERO, Vec::new());
    while let Some(stage) = agenda.next(&mut test, now, false) {
        stages.push(format!("{:?} {} {}", stage.work, stage.round, stage.time.as_secs()));
        now += SECOND;
        if let Work::Search(goal) = stage.work {
            let mut explored = nothing();
            explored.counts.schedules = 100;
            program(goal, &mut explored);
            test.add(goal, &explored);
        }
    }
    stages
}

fn short() -> TestObservations {
    TestObservations { first_passes: true, execution: Some(SECOND / 100), ..TestObservations::default() }
}

fn long(execution: Option<Duration>) -> TestObservations {
    TestObservations { length: Length::Unknown, execution, ..short() }
}

fn ends(_: Goal, _: &mut Explored) {}

fn goes_on(_: Goal, explored: &mut Explored) {
    explored.timed_out = true;
}

#[test]
fn the_detector_tries_other_schedules_if_none_ends_or_threads_are_left() {
    let races = |test| turn(Turn::Races { share: 8 * SECOND, whole: 40 * SECOND }, test, ends);
    assert_eq!(races(short()), ["Trace 0 40", "Detect(16) 0 8"]);
    assert_eq!(races(TestObservations { races_fail: true, has_suppressions: true, ..short() })[1], "Detect(4096) 0 8");
    assert_eq!(races(TestObservations { detected: Sign::LeavesThreads.into(), ..short() })[2], "DetectPastExit 0 4");
    let sleeping = |races_fail| races(TestObservations { detected: Sign::AwaitsTimer.into(), races_fail, ..long(None) });
    assert_eq!(sleeping(false), ["Detect(1) 0 8", "DetectPastTimers 0 2", "DetectUnfairly 0 2"]);
    assert_eq!(sleeping(true), ["Detect(1) 0 8", "DetectUnfairly 0 2"]);
}

#[test]
fn a_test_has_its_verdict_after_the_first_turn_only_if_its_search_is_over() {
    assert_eq!(turn(Turn::First, short(), ends), ["Aim 0 33", "Search(Test) 0 99", "Detect(512) 1 15", "Aim 0 6", "Finish 1 18"]);
    assert_eq!(turn(Turn::First, short(), goes_on), ["Aim 0 33", "Search(Test) 0 99"]);
    assert_eq!(turn(Turn::First, TestObservations { is_timed: true, ..short() }, ends), ["Aim 0 33", "Search(BusyTest) 0 99"]);
}

#[test]
fn a_test_with_timers_gets_the_machines_that_it_needs() {
    let last = |test, program| turn(Turn::Last { round: 1 }, TestObservations { is_timed: true, ..test }, program);
    assert_eq!(last(short(), goes_on), ["Aim 0 26", "Search(Test) 1 59", "Search(BusyTest) 1 78", "Detect(512) 2 72", "Aim 0 32"]);
    assert_eq!(last(short(), ends)[1..3], ["Search(Test) 1 59", "Detect(512) 2 73"]);
    assert_eq!(last(TestObservations { has_real_peer: true, ..short() }, ends)[1], "Search(BusyTest) 1 79");
    let excused = TestObservations { is_timing: true, may_hide: true, ..short() };
    assert_eq!(last(excused, ends)[1..3], ["Stalls 1 39", "Search(BusyTest) 1 78"]);
}

#[test]
fn a_search_with_too_many_threads_starts_over_once() {
    let stages = turn(Turn::First, short(), |_, explored| explored.note(Note::TooManyThreads));
    assert_eq!(stages[..4], ["Aim 0 33", "Search(Test) 0 99", "Aim 0 32", "Search(Test) 0 97"]);
    assert!(stages[4].starts_with("Detect"), "{stages:?}");
}

#[test]
fn a_long_test_begins_with_sampled_steps_and_keeps_to_them_if_nothing_else_ends() {
    let last = |test| turn(Turn::Last { round: 0 }, test, goes_on);
    assert_eq!(last(long(None)), ["Search(SampledTest) 0 90", "Search(SampledTest) 1 99", "Finish 0 98"]);
    assert_eq!(last(long(Some(5 * SECOND)))[..4], ["Search(SampledTest) 0 50", "Aim 0 16", "Search(Test) 0 48", "Detect(4) 1 97"]);
}
