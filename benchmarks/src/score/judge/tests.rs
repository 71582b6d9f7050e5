//! Tests of `judge`.

use model::report::{Build, CheckResult, FailureKind, Outcome};

use super::*;

fn checked(build: Build, failures: Vec<Failure>) -> CheckResult {
    CheckResult {
        program: "app".to_owned(),
        build,
        strategy: "dfs".to_owned(),
        schedules: 10,
        complete: true,
        coverage: Coverage::All,
        abandoned: 0,
        cut: 0,
        diverged: 0,
        failures,
        seconds: 0.1,
        schedules_per_second: 100.0,
        estimate: None,
        outcomes: vec![Outcome { identity: 1, count: 1, text: String::new() }],
        reads_from: None,
        interleaved: Vec::new(),
        notes: Vec::new(),
    }
}

fn failure(kernel: &Kernel, kind: FailureKind) -> Failure {
    let location = kernel.location.clone().expect("a marked line");
    Failure { kind, message: String::new(), location, schedule: String::new(), violations: Vec::new(), count: 1, first: None }
}

/// Three good trials, after `change` was applied to so many of them.
fn scored(changed: usize, change: fn(&mut Trial)) -> (Kernel, Scored) {
    let kernel = expect::kernel(&expect::programs().join("lost_update")).expect("a kernel");
    let original = checked(Build::Original, vec![failure(&kernel, FailureKind::Assert)]);
    let mut trials = vec![Trial { pairs: 1, disabled: 0, original, hardened: checked(Build::Hardened, Vec::new()) }; 3];
    trials.iter_mut().take(changed).for_each(change);
    let repaired = trials.iter().map(|trial| trial.hardened.clone()).collect();
    let (fixed, trials) = (checked(Build::Original, Vec::new()), trials.into_iter().map(Ok).collect());
    (kernel, Scored { passed: (1, 1), fixed, trials, repaired })
}

/// The number of problems, and the summary.
fn check(changed: usize, change: fn(&mut Trial)) -> (usize, String) {
    let (kernel, scored) = scored(changed, change);
    (scored.problems(&kernel).len(), summary(&[(kernel, Some(scored))]))
}

#[test]
fn one_seed_that_leaves_the_bug_is_a_problem() {
    let miss = |trial: &mut Trial| trial.hardened.failures = trial.original.failures.clone();
    assert!(matches!(check(0, miss), (0, summary) if summary.starts_with("1 of 1")));
    assert!(matches!(check(1, miss), (1, summary) if summary.starts_with("0 of 1") && summary.contains("2 of 3 profiles")));
}

#[test]
fn suppressed_needs_a_failing_original_and_enough_schedules() {
    assert!(check(3, |trial| trial.original.failures.clear()).1.contains("0 of 3 profiles"));
    assert!(check(3, |trial| trial.hardened.coverage = Coverage::Sampled(10)).1.contains("0 of 3 profiles"));
}

#[test]
fn one_unsafe_trial_is_a_problem() {
    let changes: [fn(&mut Trial); 5] = [
        |trial| trial.disabled = 1,
        |trial| trial.hardened.complete = false,
        |trial| trial.hardened.outcomes.push(Outcome { identity: 2, count: 1, text: String::new() }),
        |trial| trial.hardened.interleaved.push("x".to_owned()),
        |trial| trial.original.failures[0].kind = FailureKind::Signal,
    ];
    assert_eq!(changes.map(|change| check(1, change).0), [1; 5]);
}

#[test]
fn a_new_failure_is_named_whatever_the_search() {
    let (mut kernel, scored) = scored(1, |trial| {
        trial.hardened.failures.push(Failure { kind: FailureKind::DeadlockLock, ..trial.original.failures[0].clone() });
    });
    for search in [Search::Exhaustive, Search::Sampled] {
        kernel.expectation.search = search;
        assert!(scored.problems(&kernel)[0].starts_with("only the hardened build"), "{search:?}");
    }
}

#[test]
fn a_lost_outcome_is_a_problem_unless_only_precautions_lose_it() {
    let lose = |trial: &mut Trial| trial.hardened.outcomes.clear();
    assert!(matches!(check(1, lose), (1, summary) if summary.contains("1 of 3 exhaustively")));
    let (kernel, mut scored) = scored(1, lose);
    scored.repaired[0] = checked(Build::Hardened, Vec::new());
    assert_eq!(scored.problems(&kernel), [""; 0]);
}
