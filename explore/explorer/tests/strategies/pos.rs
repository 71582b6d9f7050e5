//! Partial order sampling.

use explorer::interface::budget::Budget;
use explorer::sampling::pos::Pos;
use simulator::explore::explore;
use simulator::machine::Outcome;
use simulator::program::parse;

#[test]
fn the_end_of_the_process_comes_late_often_enough() {
    let program = "main: create a, create b, exit
         a: lock m, write x 1, write x 2, write x 3, write x 4, write y 1, unlock m
         b: lock m, read y r, read x s, read x s, read x s, read x s, unlock m, assert r == 0";
    let mut sampling = Budget::new(Box::new(Pos::new(1)), 100);
    let seen = explore(&parse(program), &mut sampling);
    let failed = seen.outcomes.keys().filter(|outcome| matches!(outcome, Outcome::Failed(..))).count();
    assert!(failed > 0, "the exit came first in 100 of 100 samples");
}
