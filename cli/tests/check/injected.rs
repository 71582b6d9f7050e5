//! Injected locks where exact outcomes are not the point: revocation, the number of steps, and replay.

use serde_json::Value;

use crate::check::sandbox::Sandbox;

fn sandbox() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.compile("injected.c", include_str!("../primitives/injected.c"), &[]);
    sandbox
}

/// Explores a case, which must not fail, and returns its result.
fn passes(sandbox: &Sandbox, case: &str, options: &[&str]) -> Value {
    let said = sandbox.atomfix(&[&["check", "./app", "--outcomes", "--json", "result.json"], options, &["--", case]].concat());
    let report: Value = serde_json::from_str(&sandbox.read("result.json")).expect("JSON");
    let result = report["results"][0].clone();
    assert!(said.code == 0 && result["failures"][0].is_null(), "{case} {options:?}: {}{}", said.out, said.err);
    result
}

#[test]
fn a_cycle_revokes_a_hold_and_only_the_full_search_is_complete() {
    let sandbox = sandbox();
    for (case, expected) in
        [("cycle", "2 1\n"), ("cycle-beside-timer", "2 1\n"), ("upgrades", "1 0\n2 0\n"), ("cycle-reserved", "1 1\n2 0\n")]
    {
        for strategy in ["dfs", "dpor"] {
            let result = passes(&sandbox, case, &["--strategy", strategy]);
            let texts: String = result["outcomes"].as_array().expect("a list").iter().filter_map(|end| end["text"].as_str()).collect();
            assert_eq!(texts, expected, "{case} by {strategy}");
            assert_eq!(result["coverage"] == "all sequentially consistent schedules", strategy == "dfs", "{case} by {strategy}");
            assert!(result["notes"].to_string().contains("revoked (cycle)"), "{result}");
        }
    }
}

#[test]
fn a_holder_that_never_comes_to_rest_is_revoked() {
    let sandbox = sandbox();
    for case in ["spin-counting", "spin-with-mutexes"] {
        let result = passes(&sandbox, case, &["--strategy", "random", "--max-schedules", "30"]);
        assert!(result["notes"].to_string().contains("revoked (spinning)"), "{result}");
    }
}

#[test]
fn a_resumed_hold_is_not_reported_as_lost() {
    let result = passes(&sandbox(), "resumes", &["--strategy", "dfs", "--spurious"]);
    assert!(!result["notes"].to_string().contains("lock0"), "{result}");
}

#[test]
fn timed_waiters_do_not_take_releases_for_progress() {
    passes(&sandbox(), "timed-waiters", &["--max-schedules", "5000"]);
}

#[test]
fn uncontended_and_repeated_acquisitions_are_no_steps() {
    assert_eq!(passes(&sandbox(), "busy", &["--strategy", "dfs", "--max-steps", "20"])["complete"], true);
}

#[test]
fn a_schedule_replays_with_acquisitions_and_releases_that_were_no_steps() {
    let sandbox = sandbox();
    assert_eq!(sandbox.atomfix(&["check", "./app", "--strategy", "dfs", "--", "fails"]).code, 1);
    // This one has a step for each acquisition, and no numbers on them.
    sandbox.write("unnumbered.schedule", include_str!("unnumbered.schedule"));
    for schedule in [&sandbox.schedules()[0], "unnumbered.schedule"] {
        let said = sandbox.atomfix(&["replay", schedule]);
        assert_eq!(said.code, 1, "{schedule}: {}{}", said.out, said.err);
    }
}
