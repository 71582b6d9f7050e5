//! The search by pairs finds failures of one preemption in few schedules.

use explorer::interface::strategy::Strategy;
use explorer::systematic::pairs::Pairs;
use simulator::explore::explore;
use simulator::machine::Outcome;
use simulator::program::parse;

/// The number of executions, and whether one of them failed.
fn check(program: &str, failing: fn(&Outcome) -> bool, most: u64) {
    let mut pairs = Pairs::new();
    let seen = explore(&parse(program), &mut pairs);
    assert!(seen.outcomes.keys().any(failing), "no failure in {:?}: {program}", pairs.counts());
    assert!(pairs.counts().executions() <= most, "{:?}: {program}", pairs.counts());
}

fn fails(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Failed(..))
}

#[test]
fn one_thread_of_many_interrupted_between_two_writes_is_found() {
    // SCTBench's reorder: the checker must run after one setter's first write and before every second write.
    for setters in [3, 10, 20] {
        let create: String = (0..setters).map(|at| format!("create s{at}, ")).collect();
        let bodies: String = (0..setters).map(|at| format!("s{at}: write a 1, write b 1\n")).collect();
        check(
            &format!("main: {create} create c\nc: read a r, read b s, skip 1 unless r == 1, assert s == 1\n{bodies}"),
            fails,
            20 * setters * setters,
        );
    }
}

#[test]
fn a_thread_that_offers_the_processor_gives_way() {
    let mut pairs = Pairs::new();
    let program = "main: create a, create b
         a: write x 1, yield, yield, yield, write y 1
         b: read y r, read x s, yield, yield, read y r, assert r == 0";
    let seen = explore(&parse(program), &mut pairs);
    assert!(seen.outcomes.keys().any(fails), "{:?}", pairs.counts());
}

#[test]
fn two_stages_under_two_locks_are_found() {
    check(
        "main: create a, create b
         a: lock m, write x 1, unlock m, lock n, write y 1, unlock n
         b: lock m, read x r, unlock m, lock n, read y s, unlock n, skip 1 unless r == 1, assert s == 1",
        fails,
        100,
    );
}

#[test]
fn lock_cycles_and_lost_updates_are_found() {
    check(
        "main: create a, create b\n a: lock m, lock n, unlock n, unlock m\n b: lock n, lock m, unlock m, unlock n",
        |outcome| matches!(outcome, Outcome::Deadlock(..)),
        100,
    );
    check(
        "main: create a, create b, join a, join b, read x r, assert r == 2\n a: read x r, write x r+1\n b: read x r, write x r+1",
        fails,
        100,
    );
}
