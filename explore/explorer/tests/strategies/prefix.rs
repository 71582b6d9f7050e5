//! Random ends after a prefix find the critical step.

use explorer::interface::prefix::{Prefix, critical};
use explorer::interface::replay::Expected;
use explorer::sampling::random::RandomWalk;
use simulator::explore::{explore, trace};
use simulator::machine::Outcome;
use simulator::program::parse;

#[test]
fn the_critical_step_of_a_lost_update_is_the_second_read() {
    let program = parse(
        "main: create a, create b, join a, join b, read x r, assert r == 2
         a: read x r, write x r+1
         b: read x r, write x r+1",
    );
    let fails = |outcome: &Outcome| matches!(outcome, Outcome::Failed(..));
    let mut walk = RandomWalk::new(1);
    let failing = (0..100).map(|_| trace(&program, &mut walk)).find(|(outcome, _)| outcome.as_ref().is_some_and(fails));
    let (_, traced) = failing.expect("a failing schedule");
    let steps: Vec<Expected> = traced.into_iter().map(|traced| traced.step).collect();
    let critical = critical(steps.len(), |length| {
        let mut ends = Prefix::new(steps[..length].to_vec(), 40, 7);
        explore(&program, &mut ends).outcomes.keys().all(fails)
    });
    let reads = steps.iter().enumerate().filter(|(_, step)| step.what.is_some_and(|what| what.kind.word() == "read"));
    let second_read = reads.map(|(at, _)| at + 1).nth(1);
    assert_eq!(critical, second_read);
}
