//! The selectively uniform random walk.

use explorer::interface::budget::Budget;
use explorer::interface::strategy::Strategy;
use explorer::sampling::random::RandomWalk;
use explorer::sampling::selective::Selective;
use simulator::explore::explore;
use simulator::machine::Outcome;
use simulator::program::parse;

#[test]
fn orders_of_one_object_are_drawn_whatever_lies_between() {
    // Each of the five writes must come between two certain ones of the other thread, among steps on memory of its own.
    let program = "main: create a, create b
         a: write p 1, write p 2, write p 3, write p 4, write x 1, write p 5, write p 6, write x 3, write x 5
         b: write x 2, read x r, write x 4, read x s, skip 2 unless r == 1, skip 1 unless s == 3, assert r == 0";
    let failures = |strategy: Box<dyn Strategy>| {
        let mut sampling = Budget::new(strategy, 2000);
        let seen = explore(&parse(program), &mut sampling);
        let failed = seen.outcomes.keys().any(|outcome| matches!(outcome, Outcome::Failed(..)));
        (failed, sampling.counts().failed)
    };
    let (failed, selective) = failures(Box::new(Selective::new(1)));
    let (_, plain) = failures(Box::new(RandomWalk::new(1)));
    assert!(failed && selective > plain, "{selective} failures, and {plain} of the plain walk");
}
