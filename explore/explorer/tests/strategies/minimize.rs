//! A minimized schedule fails in the same way, with the fewest preemptions.

use explorer::interface::replay::Expected;
use explorer::interface::replay::{Discipline, Replay};
use explorer::minimize::{Traced, minimize};
use explorer::sampling::random::RandomWalk;
use simulator::explore::trace;
use simulator::machine::Outcome;
use simulator::program::{Program, parse};

fn preemptions(steps: &[Traced]) -> usize {
    steps.iter().filter(|step| step.preempts).count()
}

/// Preemptions, steps and switches.
fn cost(steps: &[Traced]) -> (usize, usize, usize) {
    (preemptions(steps), steps.len(), steps.windows(2).filter(|pair| pair[0].step.thread != pair[1].step.thread).count())
}

fn check(program: &str, failure: fn(&Outcome) -> bool, expected_preemptions: usize) {
    let program: Program = parse(program);
    for seed in 0..20 {
        let mut walk = RandomWalk::new(seed);
        let failing = (0..2000).map(|_| trace(&program, &mut walk)).find(|(outcome, _)| outcome.as_ref().is_some_and(failure));
        let (outcome, steps) = failing.expect("a failing schedule");
        let before = cost(&steps);
        let minimized = minimize(steps, 500, |candidate| {
            let (found, steps) = trace(&program, &mut Replay::new(candidate.to_vec(), Discipline::Tolerant));
            (found == outcome).then_some(steps)
        });
        assert!(cost(&minimized.steps) <= before, "seed {seed}");
        assert_eq!(preemptions(&minimized.steps), expected_preemptions, "seed {seed}: {:?}", minimized.steps);
        assert!(minimized.replays <= 500);

        let steps: Vec<Expected> = minimized.steps.iter().map(|traced| traced.step.clone()).collect();
        let (again, _) = trace(&program, &mut Replay::new(steps, Discipline::Strict));
        assert_eq!(again, outcome, "seed {seed}: a minimized schedule replays strictly");
    }
}

#[test]
fn a_lost_update_needs_one_preemption() {
    check(
        "main: create a, create b, join a, join b, read x r, assert r == 2
         a: read x r, write x r+1
         b: read x r, write x r+1",
        |outcome| matches!(outcome, Outcome::Failed(..)),
        1,
    );
}

#[test]
fn a_lock_cycle_needs_one_preemption() {
    check(
        "main: create a, create b, join a, join b
         a: lock m, lock n, unlock n, unlock m
         b: lock n, lock m, unlock m, unlock n",
        |outcome| matches!(outcome, Outcome::Deadlock(..)),
        1,
    );
}

#[test]
fn a_failure_in_every_schedule_needs_none() {
    check(
        "main: create a, join a, read x r, assert r == 2\n a: write x 1, yield, add y 1, add y 1",
        |outcome| matches!(outcome, Outcome::Failed(..)),
        0,
    );
}
