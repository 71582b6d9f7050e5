//! Executions that are long enough for the engine's shortcuts: the kept prefix, the quick way through hooks, and locals without hooks.

use model::report::{CheckResult, FailureKind};

use crate::check::sandbox::{Sandbox, check, compiled};

/// What a search saw, apart from its time.
fn seen(result: &CheckResult) -> String {
    let failures: Vec<_> = result.failures.iter().map(|failure| (failure.kind, failure.count)).collect();
    format!("{} {} {failures:?} {:?}", result.schedules, result.diverged, result.outcomes)
}

fn replays(sandbox: &Sandbox) {
    sandbox.atomfix(&["replay", &sandbox.schedules()[0]]).has(1, &["the same failure as recorded"]);
}

#[test]
fn executions_that_go_on_from_the_prefix_are_those_that_begin_at_main() {
    let sandbox = compiled(include_str!("long/set_up.c"));
    // All but the first make the engine give the prefix up: for more points, more threads, and another driver.
    for what in ["plain", "signal", "threads", "file"] {
        let [kept, forked] = ["auto", "fork"]
            .map(|driver| check(&sandbox, &format!("--strategy random --max-schedules 40 -j 1 --outcomes --driver {driver} -- {what}")));
        assert_eq!(seen(&kept), seen(&forked), "{what}");
        assert!(kept.outcomes.len() == 1 && seen(&kept).contains("set up") && seen(&kept).contains("Assert"), "{what}: {kept:?}");
        replays(&sandbox);
    }
    let [parts, whole] = ["-j 2", "-j 1 --driver exec"].map(|how| seen(&check(&sandbox, &format!("--strategy dpor {how} -- plain"))));
    assert_eq!(parts, whole);
}

#[test]
fn random_numbers_vary_within_the_prefix_and_after_it() {
    let sandbox = compiled(include_str!("long/set_up.c"));
    for what in ["random", "late"] {
        let [kept, forked] = ["auto", "fork"]
            .map(|driver| check(&sandbox, &format!("--strategy random --max-schedules 40 -j 1 --outcomes --driver {driver} -- {what}")));
        assert!(seen(&kept) == seen(&forked) && kept.outcomes.len() > 5, "{what}: {kept:?} {forked:?}");
    }
}

#[test]
fn what_the_prefix_has_freed_locked_or_destroyed_stays_so() {
    let sandbox = compiled(include_str!("long/set_up.c"));
    for (what, message) in [("freed", "that was freed"), ("destroyed", "destroyed"), ("held", "deadlock")] {
        let [kept, forked] = ["restore", "fork"].map(|driver| check(&sandbox, &format!("--strategy dfs -j 1 --driver {driver} -- {what}")));
        assert_eq!(seen(&kept), seen(&forked), "{what}");
        assert!(format!("{:?}", kept.failures).to_lowercase().contains(message), "{what}: {kept:?}");
    }
}

#[test]
fn a_thread_that_spins_on_unshared_memory_after_much_work_is_found() {
    let sandbox = compiled(include_str!("long/set_up.c"));
    let result = check(&sandbox, "--strategy random --max-schedules 3 -- spin");
    assert_eq!((result.cut, result.failures[0].kind, result.failures[0].count), (0, FailureKind::Livelock, 3), "{result:?}");
    replays(&sandbox);
}

#[test]
fn a_livelock_after_many_steps_is_found() {
    let sandbox = compiled(include_str!("long/livelock.c"));
    let result = check(&sandbox, "--strategy random --max-schedules 3");
    assert_eq!((result.cut, result.failures[0].kind), (0, FailureKind::Livelock), "{result:?}");
    replays(&sandbox);
}

#[test]
fn a_schedule_with_steps_at_locals_that_have_no_hooks_is_replayed() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", include_str!("long/locals.cpp"), &[]);
    sandbox.write("old.schedule", include_str!("long/locals.schedule"));
    sandbox.atomfix(&["replay", "old.schedule"]).has(1, &["count == 2", "the same failure as recorded"]);
    let steps = |schedule: &str| sandbox.read(schedule).lines().filter(|line| line.contains(" #")).count();
    check(&sandbox, "--strategy dfs");
    assert!(steps(&sandbox.schedules()[0]) < steps("old.schedule"), "the locals still have hooks");
}
