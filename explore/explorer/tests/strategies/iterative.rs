//! The passes of the search by rising bound.

use explorer::interface::strategy::Strategy;
use explorer::systematic::iterative::{Iterative, Preemptions};
use model::report::Coverage;
use simulator::explore::explore;
use simulator::program::parse;

/// The executions of a bounded pass that is broken off.
const PATIENCE: u64 = 20_000;

#[test]
fn a_long_bounded_pass_is_broken_off_only_when_there_is_no_limit() {
    // Independent threads: as many orders without a preemption as there are permutations, one class of schedules.
    let independent = |count: usize| {
        let bodies: String = (0..count).map(|at| format!("t{at}: write x{at} 1\n")).collect();
        let create: String = (0..count).map(|at| format!("create t{at}, ")).collect();
        parse(&format!("main: {create}\n{bodies}"))
    };
    let mut unlimited = Iterative::new(Preemptions::Unlimited);
    explore(&independent(8), &mut unlimited);
    assert_eq!(unlimited.coverage(), Coverage::All);
    assert_eq!(unlimited.counts().schedules, PATIENCE + 1);

    let mut limited = Iterative::new(Preemptions::AtMost(0));
    explore(&independent(7), &mut limited);
    assert_eq!(limited.coverage(), Coverage::Preemptions(0));
    assert_eq!(limited.counts().schedules, 5040);
}
