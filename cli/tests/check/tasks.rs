//! Async Rust on tokio. Building it takes most of the time, so one package has all cases.

use crate::check::cargo::{shell, unpacked};
use crate::check::suites::statuses;

const PACKAGE: &str = include_str!("cargo/tasks.txt");

#[test]
fn yields_the_order_of_tasks_and_select_are_choices_that_replay_and_are_reported_in_the_workspace() {
    let sandbox = unpacked(PACKAGE);
    let said = shell(&sandbox, "cargo atomfix test --timeout 600 --json out.json");
    let said = said.has(1, &["shop sequential: no threads", "shop other_executor: its async tasks are not explored"]);
    let bugs = ["cancel", "cycle", "dependency", "dropped", "order", "permits", "select", "threads", "yield"]
        .map(|name| format!("shop bug_{name} failed"));
    let others =
        ["shop ok_assumptions passed", "shop other_executor skipped", "shop sequential skipped", "shop timed timing"].map(String::from);
    assert_eq!(statuses(&sandbox), [&bugs[..], &others[..]].concat());
    assert!(!said.out.contains(", complete") && !said.out.contains("does not replay"), "{said:?}");

    let at = |mark: &str| {
        format!(
            "src/lib.rs:{}:",
            PACKAGE.lines().skip_while(|line| *line != "--- src/lib.rs").position(|line| line.ends_with(mark)).expect("a line")
        )
    };
    let has_line =
        |parts: &[&str]| assert!(said.out.lines().any(|line| parts.iter().all(|part| line.contains(part))), "{parts:?}: {said:?}");
    has_line(&["bug_cycle: deadlock-lock at", &at("The second lock.")]);
    has_line(&["task 1 spawned at", &at("The spawn."), "waits for a lock (held by task 0) at", &at("The second lock.")]);
    has_line(&["bug_permits: deadlock-condition at", &at("The second permit.")]);
    has_line(&["interleaved pair: task", &at("The check."), &at("The update.")]);
    has_line(&["critical step", ": task ", " at src/lib.rs:"]);
    has_line(&["not tokio's usual order, but one that it allows: task ", " yields at src/lib.rs:"]);
    has_line(&["not tokio's usual order", "runs before its turn"]);
    has_line(&["timed: only if a thread stalls", "across an async task's sleep or timeout"]);
    has_line(&["stalls for less than 10 ms at src/lib.rs:", "and timers fire"]);
    let half_read = format!("drops the future of `shop::receive_pair`, suspended at {}", at("The second half."));
    has_line(&[&format!("`select!` at {}", at("The cancellation.")), &half_read]);
    has_line(&[&format!("`timeout` at {}", at("The timeout.")), &half_read]);
    has_line(&["drops a `tokio::sync::oneshot::Receiver<()>`, suspended at", &at("The loser.")]);
    assert_eq!(said.out.matches("cancellation: ").count(), 3, "{said:?}");
    has_line(&["interleaved pair", &at("The first call."), &at("The second call.")]);
    has_line(&["9 distinct bugs"]);
    assert!(!said.out.contains("/registry/src/"), "{said:?}");

    let replay_of = |test: &str| {
        said.out.lines().filter_map(|line| line.strip_prefix("  to reproduce: ")).find(|line| line.contains(test)).expect("a command")
    };
    // Only threads take steps inside a dependency.
    shell(&sandbox, &format!("{} -v", replay_of("bug_threads"))).has(1, &["(tokio-1."]);
    let replay = replay_of("bug_yield");
    shell(&sandbox, replay).has(1, &["reproduced: the same failure", "sold twice", "^ task 1 runs"]);
    let schedule = sandbox.read(replay.rsplit(' ').next().expect("a path"));
    let choices = schedule.lines().filter(|line| line.starts_with("pick ") && *line != "pick 0").count();
    assert!((1..=3).contains(&choices), "{schedule}");

    // The default machine's clock stands still, but this failure needs only a task's short stall.
    shell(&sandbox, "atomfix check $(cargo atomfix build --tests) --strategy pos --until-failure -- --exact bug_cancel")
        .has(1, &["stalls for less than 10 ms"]);

    // A lock within tokio would make this order of tasks rarer, and leave the bug.
    shell(&sandbox, "atomfix fix $(cargo atomfix build --tests) -o fixed --max-schedules 200 --timeout 600 -- --exact bug_yield")
        .has(1, &["sold twice", "not repaired: no lock or order excludes this schedule"]);
}

#[test]
fn a_tokio_that_lacks_a_hook_is_reported() {
    shell(&unpacked(include_str!("cargo/unknown_tokio.txt")), "cd app && cargo atomfix test")
        .has(4, &["app awaits: its async tasks are not explored", "did not find all its hooks"]);
}
