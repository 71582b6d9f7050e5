//! A sampler with pauses.

use explorer::interface::budget::Budget;
use explorer::sampling::pauses::pausing;
use explorer::sampling::random::RandomWalk;
use simulator::explore::explore;
use simulator::machine::Outcome;
use simulator::program::parse;

#[test]
fn a_thread_stands_still_between_two_steps_while_another_takes_many() {
    let padding = "lock m, unlock m, ".repeat(15);
    let program = parse(&format!("main: create a, write x 1, write x 0, join a\n a: {padding} read x r, assert r == 0"));
    let fails = |sampler| explore(&program, &mut Budget::new(sampler, 500)).outcomes.keys().any(|end| matches!(end, Outcome::Failed(..)));
    assert!(!fails(Box::new(RandomWalk::new(1))));
    assert!(fails(pausing(Box::new(RandomWalk::new(1)), 1)));
}
