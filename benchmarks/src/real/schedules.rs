//! Runs whole programs under random schedules, and checks only that executions are deterministic.
//!
//! pbzip2 compresses a small file with two threads, memcached serves two clients with two workers, server and clients in one process.

use std::fs;
use std::path::Path;

use anyhow::Result;
use model::report::CheckResult;

use super::{corpus, in_process, pbzip2};
use crate::session::{Environment, Problems, noted};
use crate::table::Table;
use crate::verdict::words;

/// Bytes that pbzip2 compresses.
const INPUT: usize = 300_000;
const SCHEDULES: &str = "1000";

/// Explores each program by random schedules, and prints the table.
pub fn run(environment: &Environment) -> Result<Problems> {
    let (mut table, mut problems) = (Table::new(["program", "schedules", "not repeated", "cut", "seconds", "failures"]), Vec::new());
    for (name, result) in [("pbzip2 1.1.13", compressing(environment)), ("memcached 1.6.18", serving(environment))] {
        let Some(result) = noted(&mut problems, name, result) else { continue };
        table.cells(&[&name, &result.schedules, &result.diverged, &result.cut, &format!("{:.1}", result.seconds), &words(&result)]);
        problems.extend((result.diverged > 0).then(|| format!("{name}: {} executions did not repeat themselves", result.diverged)));
        problems.extend((!result.failures.is_empty()).then(|| format!("{name}: {}", words(&result))));
    }
    print!("{table}");
    Ok(problems)
}

fn compressing(environment: &Environment) -> Result<CheckResult> {
    let program = pbzip2::build(environment)?;
    fs::write(program.with_file_name("input.txt"), &fs::read(corpus::file(&environment.work, 1)?)?[..INPUT])?;
    check(environment, &program, &["-p2", "-k", "-f", "-1", "input.txt"].map(str::to_owned))
}

fn serving(environment: &Environment) -> Result<CheckResult> {
    let folder = environment.work.join("served-memcached");
    in_process::memcached(environment, &folder)?;
    check(environment, &in_process::with_memcached(environment, &folder, "memcached-served")?, &[])
}

fn check(environment: &Environment, program: &Path, arguments: &[String]) -> Result<CheckResult> {
    // Start-up fills tables in loops: most of memcached's 150,000 steps.
    let check = environment.on(program, "check")?.args(["--strategy", "random", "--max-schedules", SCHEDULES, "--max-steps", "5000000"]);
    Ok(check.search(arguments)?.0)
}
