//! What the controlled scheduler costs on ordinary code: one thread beside ThreadSanitizer, and a test with a long set-up (`gate/`).

use std::fs;
use std::iter::once;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use crate::child::Child;
use crate::measure::{Cost, alternate, ratio};
use crate::table::Table;

const LIMIT: Duration = Duration::from_secs(300);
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

/// Processor times and peak memory as medians of alternating runs, and the targets that are missed.
pub fn measure(atomfix: &Path) -> Result<(String, Vec<String>)> {
    let folder = tempfile::tempdir().context("cannot make a temporary folder")?;
    let (folder, mut problems) = (folder.path(), Vec::new());
    let mut table = Table::new(["program", "plain", "ThreadSanitizer", "check", "check --races", "check / TSan", "--races / TSan"]);
    for (source, (company, flag)) in SINGLE.into_iter().flat_map(|source| COMPANY.map(|company| (source, company))) {
        build(atomfix, folder, source, "plain", &[flag])?;
        build(atomfix, folder, source, "sanitized", &[flag, "-fsanitize=thread"])?;
        let source = format!("{source}, {company}");
        let run = |program: &str| Ok(Child::new(program, LIMIT).within(folder).run()?.succeeded()?.into());
        // The first one makes the gated build.
        check(atomfix, folder, 1, &[])?;
        let (mut plainly, mut racing) = (|| check(atomfix, folder, 1, &[]), || check(atomfix, folder, 1, &["--races"]));
        let costs = alternate(ROUNDS, &mut [&mut || run("./plain"), &mut || run("./sanitized"), &mut plainly, &mut racing])?;
        let ratios = [2, 3].map(|way| ratio(costs[way].cpu, costs[1].cpu));
        let times = costs.iter().map(|cost| format!("{:.3} s, {} MiB", cost.cpu.as_secs_f64(), cost.memory >> 20));
        table.push(once(source.clone()).chain(times).chain(ratios.map(|times| format!("{times:.2}"))).collect());
        for (times, (command, most)) in ratios.into_iter().zip(MOST_RATIOS) {
            problems.extend((times > most).then(|| format!("{source}: {command} takes {times:.2} times as long as ThreadSanitizer")));
        }
    }
    build(atomfix, folder, FIXTURE, "plain", &[])?;
    check(atomfix, folder, 1, &[])?;
    let time = alternate(ROUNDS, &mut [&mut || check(atomfix, folder, SCHEDULES, &[])])?[0].cpu;
    let rate = SCHEDULES as f64 / time.as_secs_f64();
    problems.extend((rate < LEAST_RATE).then(|| format!("{FIXTURE}: only {rate:.0} schedules a second")));
    Ok((format!("{table}\n{FIXTURE}: {rate:.0} schedules a second"), problems))
}

pub(crate) fn build(atomfix: &Path, folder: &Path, source: &str, program: &str, flags: &[&str]) -> Result<()> {
    let from = Path::new(env!("CARGO_MANIFEST_DIR")).join("gate").join(source);
    fs::copy(&from, folder.join(source)).with_context(|| from.display().to_string())?;
    let compiler = if from.extension().is_some_and(|extension| extension == "c") { "cc" } else { "c++" };
    let compile = Child::new(atomfix, LIMIT).within(folder).args([compiler, "-O2", "-g", "-pthread", source, "-o", program]);
    compile.args(flags).run()?.succeeded().map(drop)
}

/// The cost of the whole command, all of whose schedules must pass.
fn check(atomfix: &Path, folder: &Path, schedules: u64, flags: &[&str]) -> Result<Cost> {
    let command =
        Child::new(atomfix, LIMIT).within(folder).args(["check", "./plain", "--strategy", "random", "-j1", "--json", "report.json"]);
    let end = command.args(flags).args(["--max-steps", MOST_STEPS, "--max-schedules", &schedules.to_string()]).run()?.succeeded()?;
    let report = end.report(&folder.join("report.json"))?;
    ensure!(report.results.iter().any(|result| (result.schedules, result.cut) == (schedules, 0)), "`{}` did not run to its end", end.shown);
    Ok(end.into())
}
