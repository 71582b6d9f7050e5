//! The tests of `rust/tasks.rs` on tokio: how many schedules they get, and how soon a search starts after an edit.
//!
//! Builds are debug builds. A rate is that of `cargo atomfix test` with default flags, and the time of a rebuild is processor time.

use anyhow::{Context, Result};

use super::packages::{Bench, LIMIT};
use crate::child::Child;
use crate::session::{Problems, chosen};
use crate::table::Table;

const SOURCE: &str = include_str!("../../rust/tasks.rs");
const DEPENDENCIES: &str = "[dependencies]
tokio = { version = '=1.55.0', features = ['rt-multi-thread', 'macros', 'sync', 'time', 'net'] }
";
/// Each test, with the schedules a second that it is to get.
const TESTS: [(&str, u32); 2] = [("current_thread", 2000), ("multi_thread", 500)];
/// The `--timeout` of a search.
const SECONDS: &str = "5";
/// How many times as long as `cargo test --no-run` a rebuild may take.
const MOST_REBUILD: f64 = 3.0;

pub(super) fn run(bench: &Bench<'_>) -> Result<Problems> {
    let (mut table, mut problems) = (Table::new(["what", "measured", "target"]), Vec::new());
    // Up to the end of the first schedule.
    let build = |source: &str| {
        let package = bench.package("tasks", source, DEPENDENCIES)?;
        let plain = bench.cargo(&package).args(["test", "--no-run"]).succeed()?;
        let ours = bench.cargo_atomfix(&package).args(["build", "--tests"]).succeed()?;
        let program = package.join(ours.stdout.trim());
        let first = Child::new(bench.atomfix, LIMIT).arg("check").arg(program).args(["--max-schedules", "1", "--", "--exact", TESTS[0].0]);
        let first = first.succeed()?;
        anyhow::Ok((package, plain.cpu.as_secs_f64(), (ours.cpu + first.cpu).as_secs_f64()))
    };
    build(SOURCE)?;
    // The process number keeps the caches of an earlier run from having this edit.
    let (package, plain, ours) = build(&SOURCE.replace("= 100;", &format!("= 100 + {};", std::process::id())))?;
    for &(test, target) in chosen(&TESTS, bench.names, |test| test.0)? {
        let searched = bench.test(&package, &[test, "--timeout", SECONDS])?.pop().and_then(|test| test.result);
        let rate = searched.context("no result")?.schedules_per_second;
        table.row([format!("{test}: schedules/s"), format!("{rate:.0}"), format!("at least {target}")]);
        problems.extend((rate < f64::from(target)).then(|| format!("{test}: {rate:.0} schedules a second, which is less than {target}")));
    }
    let times = ours / plain;
    let measured = format!("{times:.1} ({ours:.1} s / {plain:.1} s)");
    table.row(["after an edit: time / `cargo test --no-run`".to_owned(), measured, format!("at most {MOST_REBUILD}")]);
    problems.extend((times > MOST_REBUILD).then(|| format!("a rebuild takes {times:.1} times as long as cargo's")));
    print!("{table}");
    Ok(problems)
}
