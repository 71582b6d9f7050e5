//! What the sandbox costs: the same searches with it and with `--no-sandbox`, of a test so small that nothing hides that cost.

use std::time::Duration;

use anyhow::{Context, Result, ensure};

use crate::gate::build;
use crate::measure::{alternate, ratio};
use crate::session::{Environment, Problems};
use crate::table::Table;

const ROUNDS: usize = 7;
/// The least part of its speed that a test keeps if it writes no file, and the most that one execution pays if it does.
const LEAST_SPEED: f64 = 0.95;
const MOST_ADDED: Duration = Duration::from_millis(1);

/// What the test does, its driver, and its schedules.
const CASES: [(&str, &str, u32); 5] = [
    ("nothing", "restore", 300_000),
    ("reads", "restore", 100_000),
    ("reads", "fork", 3000),
    ("writes", "fork", 3000),
    ("writes", "exec", 600),
];

/// Prints wall times as medians of alternating runs.
pub fn run(environment: &Environment) -> Result<Problems> {
    let folder = tempfile::tempdir().context("cannot make a temporary folder")?;
    let (folder, mut problems) = (folder.path(), Vec::new());
    build(environment, folder, "files.c", "plain", &[])?;
    let mut table = Table::new(["test", "driver", "without", "with the sandbox", "speed kept", "added"]);
    for (does, driver, schedules) in CASES {
        let check = |schedules: u32, flags: &[&str]| {
            let command = environment.atomfix(folder, "check").args(["./plain", "--strategy", "random", "--driver", driver]);
            let end = command.args(flags).args(["--max-schedules", &schedules.to_string(), "--", does]).succeed()?;
            ensure!(end.stderr.is_empty(), "`{}` warns: {}", end.shown, end.stderr);
            Ok(end.into())
        };
        // The first one makes the gated build.
        check(1, &[])?;
        let costs = alternate(ROUNDS, &[&["--no-sandbox"][..], &[]], |flags| check(schedules, flags))?;
        let [without, with] = [0, 1].map(|way| costs[way].wall / schedules);
        let (kept, added) = (ratio(costs[0].wall, costs[1].wall), with.saturating_sub(without));
        let [without, with, more] = [without, with, added].map(|time| format!("{:.1} µs", time.as_secs_f64() * 1e6));
        table.row([does.to_owned(), driver.to_owned(), without, with, format!("{:.0} %", 100.0 * kept), more]);
        let is_missed = if does == "writes" { added > MOST_ADDED } else { kept < LEAST_SPEED };
        problems.extend(is_missed.then(|| format!("{does}, {driver}: the sandbox costs too much")));
    }
    println!("{table}");
    Ok(problems)
}
