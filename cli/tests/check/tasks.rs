//! Async Rust on tokio. Building it takes most of the time, so one package has all cases.

use crate::check::cargo::{shell, unpacked};
use crate::check::suites::statuses;

const PACKAGE: &str = include_str!("cargo/tasks.txt");

#[test]
fn yields_the_order_of_tasks_and_select_are_choices_that_replay() {
    let sandbox = unpacked(PACKAGE);
    let said = shell(&sandbox, "cargo atomfix test --timeout 600 --json out.json");
    let said = said.has(1, &["shop sequential: no threads", "shop other_executor: its async tasks are not explored"]);
    let bugs = ["cycle", "order", "permits", "select", "yield"].map(|name| format!("shop bug_{name} failed"));
    let others = ["shop ok_assumptions passed", "shop other_executor skipped", "shop sequential skipped"].map(String::from);
    assert_eq!(statuses(&sandbox), [&bugs[..], &others[..]].concat());
    assert!(!said.out.contains(", complete") && !said.out.contains("does not replay"), "{said:?}");

    let replay = said.out.lines().filter_map(|line| line.strip_prefix("  to reproduce: ")).find(|line| line.contains("bug_yield"));
    let replay = replay.expect("a command");
    shell(&sandbox, replay).has(1, &["reproduced: the same failure", "sold twice"]);
    let schedule = sandbox.read(replay.rsplit(' ').next().expect("a path"));
    let choices = schedule.lines().filter(|line| line.starts_with("pick ") && *line != "pick 0").count();
    assert!((1..=3).contains(&choices), "{schedule}");
}
