//! What the controlled scheduler costs on ordinary code: one thread beside ThreadSanitizer, and a test with a long set-up (`gate/`).

use std::fs;
use std::iter::once;
use std::path::Path;

use anyhow::{Context, Result, ensure};

use crate::child::Child;
use crate::measure::{Cost, alternate, ratio};
use crate::session::{Environment, LIMIT, Problems, bundled, compiler_of};
use crate::table::Table;

const SINGLE: [&str; 2] = ["tables.c", "containers.cpp"];
/// Each runs as the last thread, and beside one that is not joined. Only then has the race detector anything to record.
const COMPANY: [(&str, &str); 2] = [("alone", "-UBESIDE"), ("beside a thread", "-DBESIDE")];
const FIXTURE: &str = "fixture.cpp";
const ROUNDS: usize = 5;
const SCHEDULES: u64 = 2000;
/// Beside another thread, each change of a `shared_ptr`'s count is a step.
const MOST_STEPS: &str = "2000000";
/// The most that one thread may take under the gate, in multiples of its time under ThreadSanitizer.
const MOST_RATIOS: [(&str, f64); 2] = [("check", 1.5), ("check --races", 2.0)];
/// The fewest schedules a second.
const LEAST_RATE: f64 = 100.0;

/// Prints processor times and peak memory as medians of alternating runs.
pub fn run(environment: &Environment) -> Result<Problems> {
    let folder = tempfile::tempdir().context("cannot make a temporary folder")?;
    let (folder, mut problems) = (folder.path(), Vec::new());
    let mut table = Table::new(["program", "plain", "ThreadSanitizer", "check", "check --races", "check / TSan", "--races / TSan"]);
    for (source, (company, flag)) in SINGLE.into_iter().flat_map(|source| COMPANY.map(|company| (source, company))) {
        build(environment, folder, source, "plain", &[flag])?;
        build(environment, folder, source, "sanitized", &[flag, "-fsanitize=thread"])?;
        let source = format!("{source}, {company}");
        let run = |program: &str| Child::new(program, LIMIT).within(folder).cost();
        // The first one makes the gated build.
        check(environment, folder, 1, &[])?;
        let check = |flags| check(environment, folder, 1, flags);
        let ways: [&dyn Fn() -> Result<Cost>; 4] = [&|| run("./plain"), &|| run("./sanitized"), &|| check(&[]), &|| check(&["--races"])];
        let costs = alternate(ROUNDS, &ways, |way| way())?;
        let ratios = [2, 3].map(|way| ratio(costs[way].cpu, costs[1].cpu));
        let times = costs.iter().map(|cost| format!("{:.3} s, {} MiB", cost.cpu.as_secs_f64(), cost.memory >> 20));
        table.row(once(source.clone()).chain(times).chain(ratios.map(|times| format!("{times:.2}"))));
        for (times, (command, most)) in ratios.into_iter().zip(MOST_RATIOS) {
            problems.extend((times > most).then(|| format!("{source}: {command} takes {times:.2} times as long as ThreadSanitizer")));
        }
    }
    build(environment, folder, FIXTURE, "plain", &[])?;
    check(environment, folder, 1, &[])?;
    let time = alternate(ROUNDS, &[SCHEDULES], |&schedules| check(environment, folder, schedules, &[]))?[0].cpu;
    let rate = SCHEDULES as f64 / time.as_secs_f64();
    problems.extend((rate < LEAST_RATE).then(|| format!("{FIXTURE}: only {rate:.0} schedules a second")));
    println!("{table}\n{FIXTURE}: {rate:.0} schedules a second");
    Ok(problems)
}

pub(crate) fn build(environment: &Environment, folder: &Path, source: &str, program: &str, flags: &[&str]) -> Result<()> {
    let from = bundled("gate").join(source);
    fs::copy(&from, folder.join(source)).with_context(|| from.display().to_string())?;
    environment.atomfix(folder, compiler_of(&from)).args(["-O2", "-g", "-pthread", source, "-o", program]).args(flags).succeed().map(drop)
}

/// The cost of the whole command, all of whose schedules must pass.
fn check(environment: &Environment, folder: &Path, schedules: u64, flags: &[&str]) -> Result<Cost> {
    let command = environment.atomfix(folder, "check").args(["./plain", "--strategy", "random", "-j1"]).args(flags);
    let (result, end) = command.args(["--max-steps", MOST_STEPS, "--max-schedules", &schedules.to_string()]).search(&[])?;
    let end = end.succeeded()?;
    ensure!((result.schedules, result.cut) == (schedules, 0), "`{}` did not run to its end", end.shown);
    Ok(end.into())
}
