//! What the sandbox costs: the same searches with it and with `--no-sandbox`, of a test so small that nothing hides that cost.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use crate::child::Child;
use crate::gate::build;
use crate::measure::{alternate, ratio};
use crate::table::Table;

const LIMIT: Duration = Duration::from_secs(300);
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

/// Wall times as medians of alternating runs, and the targets that are missed.
pub fn measure(atomfix: &Path) -> Result<(String, Vec<String>)> {
    let folder = tempfile::tempdir().context("cannot make a temporary folder")?;
    let (folder, mut problems) = (folder.path(), Vec::new());
    build(atomfix, folder, "files.c", "plain", &[])?;
    let mut table = Table::new(["test", "driver", "without", "with the sandbox", "speed kept", "added"]);
    for (does, driver, schedules) in CASES {
        let check = |schedules: u32, flags: &[&str]| {
            let command = Child::new(atomfix, LIMIT).within(folder).args(["check", "./plain", "--strategy", "random", "--driver", driver]);
            let end = command.args(flags).args(["--max-schedules", &schedules.to_string(), "--", does]).run()?.succeeded()?;
            ensure!(end.stderr.is_empty(), "`{}` warns: {}", end.shown, end.stderr);
            Ok(end.into())
        };
        // The first one makes the gated build.
        check(1, &[])?;
        let costs = alternate(ROUNDS, &mut [&mut || check(schedules, &["--no-sandbox"]), &mut || check(schedules, &[])])?;
        let [without, with] = [0, 1].map(|way| costs[way].wall / schedules);
        let (kept, added) = (ratio(costs[0].wall, costs[1].wall), with.saturating_sub(without));
        let [without, with, more] = [without, with, added].map(|time| format!("{:.1} µs", time.as_secs_f64() * 1e6));
        table.push([does.to_owned(), driver.to_owned(), without, with, format!("{:.0} %", 100.0 * kept), more].into());
        let is_missed = if does == "writes" { added > MOST_ADDED } else { kept < LEAST_SPEED };
        problems.extend(is_missed.then(|| format!("{does}, {driver}: the sandbox costs too much")));
    }
    Ok((table.to_string(), problems))
}
