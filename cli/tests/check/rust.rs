//! Rust programs, built through `atomfix-rustc`. A build takes seconds, so each program has many cases.

use model::report::FailureKind;

use crate::check::sandbox::{Sandbox, check};

/// A sandbox in which this source is `app`.
fn compiled(source: &str, flags: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("app.rs", source);
    let rustc = "./atomfix-rustc rustc --edition 2024 --target x86_64-unknown-linux-gnu app.rs";
    sandbox.shell(&format!("ln -s \"$(command -v atomfix)\" atomfix-rustc; {rustc} {flags}")).has(0, &[]);
    sandbox
}

#[test]
fn the_standard_librarys_primitives_are_operations_and_a_panic_explains_a_failure() {
    let source = include_str!("../rust/primitives.rs");
    let sandbox = compiled(source, "");
    sandbox.shell("./app stress").has(0, &[]);
    // The orders of two pairs of critical sections, and of one pair; a notification or an unpark comes before or after its wait.
    for (case, most) in [("mutex", 6 * 4), ("rwlock", 2 * 4), ("condvar", 3 * 4), ("park", 2 * 8), ("caught", 4), ("fence", 4 * 4)] {
        let result = check(&sandbox, &format!("--strategy dpor --memory-model c11 --races -- {case}"));
        assert!(result.failures.is_empty() && result.complete && result.schedules <= most, "{case}: {result:?}");
    }
    for case in ["barrier", "channel"] {
        let result = check(&sandbox, &format!("--strategy dpor --races --timeout 60 -- {case}"));
        assert!(result.failures.is_empty() && result.cut == 0 && result.coverage.is_complete(), "{case}: {result:?}");
    }
    for (case, kind, text, line) in [
        ("cycle", FailureKind::DeadlockLock, "wait for locks in a cycle", "B.lock(), A.lock()"),
        ("recursive-read", FailureKind::DeadlockLock, "t1 waits for lock", "SHARED.read(), SHARED.read()"),
        ("lost-wake-up", FailureKind::LostWakeUp, "came before the wait", "CHANGED.wait(A"),
        ("one-token", FailureKind::DeadlockCondition, "t0 is parked", "one-token"),
        ("try", FailureKind::Assert, "panicked: busy", "\"busy\""),
        ("timeout", FailureKind::Assert, "panicked: late", "\"late\""),
        ("child", FailureKind::Assert, "panicked: early", "\"early\""),
    ] {
        let place = format!("at app.rs:{}:", source.lines().position(|text| text.contains(line)).expect("a line") + 1);
        let said = sandbox.shell(&format!("atomfix check ./app --until-failure -- {case}"));
        said.has(1, &[&format!("failure: {kind}"), text, &place]);
    }
}

#[test]
fn a_pair_of_the_users_gets_a_lock_and_a_weak_order_a_patch() {
    let source = include_str!("../rust/repairs.rs");
    let sandbox = compiled(source, "");
    let said = sandbox.shell("atomfix check ./app").has(1, &["panicked: overdrawn", "interleaved pair: t", "at app.rs:13"]);
    assert!(!said.out.contains("/rustc/"), "{said:?}");
    sandbox.shell("atomfix replay app.atomfix/schedules/original-1-assert.schedule --gdb").has(1, &["stopped after step"]);
    sandbox.shell("atomfix profile ./app --seed 1").has(0, &[]);
    let said = sandbox.shell("atomfix fix ./app -o fixed --patch lock.patch");
    let said = said.has(1, &["(complete search); 1 failure gone", "app.rs:11 .. app.rs:13 (app::withdraw)", "hold one guard across"]);
    assert!(!said.out.contains("/rustc/") && !said.out.contains("possible deadlock") && !said.out.contains("given up"), "{said:?}");
    sandbox.shell("for run in $(seq 50); do ./fixed; done").has(0, &[]);

    sandbox
        .shell("atomfix fix ./app --patch order.patch -- weak && patch -p1 <order.patch")
        .has(0, &["The patched source was not compiled"]);
    assert_eq!(sandbox.read("app.rs"), source.replace("Relaxed); // The flag.", "Release); // The flag."));
}

#[test]
fn the_harness_selects_and_judges_tests_as_libtest_does() {
    let sandbox = compiled(include_str!("../rust/harness.rs"), "--test");
    sandbox.shell("rustc --edition 2024 --test app.rs -o real").has(0, &[]);
    for (arguments, count) in [("", 5), ("passes", 2), ("panic --skip fails", 1), ("--exact passes", 0), ("--list --format terse by", 3)] {
        let [ours, real] = ["app", "real"].map(|program| {
            let said = sandbox.shell(&format!("./{program} --test-threads 1 {arguments}"));
            let verdicts = said.out.lines().filter(|line| line.contains(" ... ") || line.ends_with(": test"));
            (said.code, verdicts.map(|line| line.replace(" - should panic", "")).collect::<Vec<_>>())
        });
        assert_eq!((&ours, ours.1.len()), (&real, count), "{arguments}");
    }
    let said = sandbox.shell("atomfix check ./app -- --exact fails_by_another_panic");
    said.has(1, &["assert: the test's panic does not contain \"this\"", "at app.rs:18:4"]);
}
