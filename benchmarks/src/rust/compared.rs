//! The tests of `rust/compared.rs`: complete searches beside loom's, and random schedules beside Shuttle's.
//!
//! All builds are optimized. A time is the processor time of one command that runs one test, with its start, and without building.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use super::packages::{Bench, LIMIT};
use crate::child::{Child, Finished};
use crate::measure::{alternate, ratio};
use crate::session::{Problems, chosen};
use crate::table::Table;

const TESTS: [&str; 5] = ["mutex", "atomic", "rwlock", "condvar", "channel"];
const DEPENDENCIES: &str = "[dependencies]
loom = { version = '=0.7.2', optional = true }
shuttle = { version = '=0.8.1', optional = true }
";
const ROUNDS: usize = 3;
const SAMPLES: &str = "10000";
/// A search that is not complete by then is reported so.
const SECONDS: &str = "10";
/// The target for the first test.
const MOST_SCHEDULES: u64 = 90;

/// What a command explored.
#[derive(Default)]
struct Count {
    schedules: u64,
    is_complete: bool,
}

pub(super) fn run(bench: &Bench<'_>) -> Result<Problems> {
    let package = bench.package("compared", include_str!("../../rust/compared.rs"), DEPENDENCIES)?;
    let ours = package.join(bench.cargo_atomfix(&package).args(["build", "--tests", "--release"]).succeed()?.stdout.trim());
    let (loom, shuttle) = (build(bench, &package, "loom")?, build(bench, &package, "shuttle")?);
    let mut table = Table::new([
        "test",
        "loom",
        "ms",
        "default",
        "ms",
        "time/loom",
        "dpor",
        "ms",
        "time/loom",
        "Shuttle/s",
        "random/s",
        "rate/Shuttle",
    ]);
    let mut problems = Vec::new();
    for test in chosen(&TESTS, bench.names, |test| test)? {
        let check = |options: &[&str]| {
            let (result, ran) =
                Child::new(bench.atomfix, LIMIT).arg("check").arg(&ours).args(options).search(&["--exact", test].map(str::to_owned))?;
            Ok((Count { schedules: result.schedules, is_complete: result.complete }, ran.succeeded()?))
        };
        // This builds it with the gate.
        check(&["--max-schedules", "1"])?;
        let ways: [&dyn Fn() -> Result<(Count, Finished)>; 5] = [
            &|| other(&loom, test),
            &|| check(&["--timeout", SECONDS]),
            &|| check(&["--timeout", SECONDS, "--strategy", "dpor"]),
            &|| other(&shuttle, test),
            &|| check(&["--max-schedules", SAMPLES, "--strategy", "random"]),
        ];
        let mut counts = <[Count; 5]>::default();
        let costs = alternate(ROUNDS, &[0, 1, 2, 3, 4], |&way| {
            let ran;
            (counts[way], ran) = ways[way]()?;
            Ok(ran.into())
        })?;
        let [by_loom, default, dpor, by_shuttle, random] = counts;
        let milliseconds = |time: Duration| format!("{:.0}", 1000.0 * time.as_secs_f64());
        let mut row = vec![(*test).to_owned(), by_loom.schedules.to_string(), milliseconds(costs[0].cpu)];
        for (count, cost) in [(&default, costs[1]), (&dpor, costs[2])] {
            let schedules = format!("{}{}", count.schedules, if count.is_complete { "" } else { " (incomplete)" });
            row.extend([schedules, milliseconds(cost.cpu), format!("{:.2}", ratio(cost.cpu, costs[0].cpu))]);
        }
        let [theirs, own] =
            [(by_shuttle, costs[3]), (random, costs[4])].map(|(count, cost)| count.schedules as f64 / cost.cpu.as_secs_f64());
        row.extend([format!("{theirs:.0}"), format!("{own:.0}"), format!("{:.2}", own / theirs)]);
        table.row(row);
        let misses = [
            (!dpor.is_complete || costs[2].cpu > costs[0].cpu, "a complete search takes longer than loom's"),
            (2.0 * own < theirs, "sampling is less than half as fast as Shuttle's"),
            (*test == TESTS[0] && dpor.schedules > MOST_SCHEDULES, "a complete search needs too many schedules"),
        ];
        problems.extend(misses.iter().filter(|(is_missed, _)| *is_missed).map(|(_, what)| format!("{test}: {what}")));
    }
    print!("{table}");
    Ok(problems)
}

/// The test binary with the types of another tool.
fn build(bench: &Bench<'_>, package: &Path, tool: &str) -> Result<PathBuf> {
    let built = bench.cargo(package).args(["test", "--no-run", "--release", "--message-format=json", "--features", tool]).succeed()?;
    let executable = |line| Some(serde_json::from_str::<Value>(line).ok()?["executable"].as_str()?.into());
    built.stdout.lines().find_map(executable).context("cargo built no test binary")
}

fn other(binary: &Path, test: &str) -> Result<(Count, Finished)> {
    let command = Child::new(binary, LIMIT).args(["--exact", test, "--nocapture"]).env("SAMPLES", SAMPLES).env("RUST_BACKTRACE", "0");
    let ran = command.succeed()?;
    let schedules = ran.stdout.lines().find_map(|line| line.strip_prefix("schedules: ")?.parse().ok()).unwrap_or_default();
    ensure!(schedules > 0, "{test} ran no schedule");
    Ok((Count { schedules, is_complete: false }, ran))
}
