//! Executions and time to the first bug after a change: the 14 change-aware heuristics against searches that know nothing of the change.
//!
//! The subjects in `equivalents/` are C++ equivalents of Java programs in Luo's dissertation, not the same programs. A line that ends in `// old`
//! or `// new` is in that version only. The dissertation's table 4.2 has figures for two baselines, and none for the heuristics.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};

use crate::child::Child;
use crate::measure::mean_median;
use crate::session::{Environment, LIMIT, Problems};
use crate::table::Table;

const SUBJECTS: [&str; 6] = [
    include_str!("../equivalents/airline.cpp"),
    include_str!("../equivalents/account.cpp"),
    include_str!("../equivalents/allocation.cpp"),
    include_str!("../equivalents/lang.cpp"),
    include_str!("../equivalents/pool.cpp"),
    include_str!("../equivalents/logger.cpp"),
];
const HEAD: [&str; 9] =
    ["executions (C++ equivalents)", "Airline", "Account", "Allocation", "Lang", "Pool", "Logger", "median", "median ms"];
const PUBLISHED: [[&str; 9]; 2] = [
    ["Luo, Java originals: DFS", "7", "196", "timeout", "timeout", "timeout", "20", "", ""],
    ["Luo, Java originals: Chess", "42", "14", "15", "18", "128", "9", "", ""],
];
const STRATEGIES: [&str; 4] = ["unpruned", "dfs", "bfs", "portfolio"];
/// The baseline comes first.
const HEURISTICS: [&str; 15] = ["basic", "ls", "la", "los", "loa", "ms", "ma", "mos", "moa", "cs", "ca", "cos", "coa", "fs", "fa"];
const MOST_EXECUTIONS: &str = "20000";

/// The cost of the first bug, restarts included; infinite if none was found.
#[derive(Clone, Copy)]
struct Cost {
    executions: f64,
    milliseconds: f64,
}

/// Prints the table. The problems are the heuristics whose median is not below that of no prioritization.
pub fn run(environment: &Environment) -> Result<Problems> {
    let folders = SUBJECTS.iter().map(|source| build(environment, source)).collect::<Result<Vec<_>>>()?;
    let mut table = Table::new(HEAD);
    PUBLISHED.into_iter().for_each(|row| table.row(row));
    let mut measure = |name: &str, options: &[&str]| -> Result<f64> {
        let costs = folders.iter().map(|folder| first_bug(environment, folder.path(), options)).collect::<Result<Vec<_>>>()?;
        table.row(row(name, &costs));
        mean_median(costs.iter().map(|cost| cost.executions)).context("there are subjects")
    };
    for strategy in STRATEGIES {
        measure(strategy, &["--strategy", strategy])?;
    }
    measure("portfolio --changed-since", &["--changed-since", "HEAD"])?;
    let medians = HEURISTICS.iter().map(|name| measure(name, &["--strategy", "unpruned", "--changed-since", "HEAD", "--heuristic", name]));
    let medians = medians.collect::<Result<Vec<_>>>()?;
    let no_better = HEURISTICS.iter().zip(&medians).skip(1).filter(|(_, median)| **median >= medians[0]);
    print!("{table}");
    Ok(no_better.map(|(name, median)| format!("{name}: a median of {median} executions, basic {}", medians[0])).collect())
}

/// A source without the lines of the other version.
#[must_use]
pub fn without(source: &str, marker: &str) -> String {
    source.split_inclusive('\n').filter(|line| !line.trim_end().ends_with(marker)).collect()
}

/// A repository with the old version committed and the new one built.
fn build(environment: &Environment, source: &str) -> Result<tempfile::TempDir> {
    let folder = tempfile::tempdir_in(environment.folder("changes")?)?;
    let run = |program: &Path, line: &str| Child::new(program, LIMIT).within(folder.path()).args(line.split(' ')).succeed();
    fs::write(folder.path().join("harness.h"), include_str!("../equivalents/harness.h"))?;
    fs::write(folder.path().join("app.cpp"), without(source, "// new"))?;
    for line in ["init", "add .", "-c user.name=benchmark -c user.email= commit --no-gpg-sign -m old"] {
        run(Path::new("git"), line)?;
    }
    fs::write(folder.path().join("app.cpp"), without(source, "// old"))?;
    run(&environment.atomfix, "c++ -g -O1 -pthread -DREQUESTS=4 app.cpp -o app")?;
    Ok(folder)
}

fn first_bug(environment: &Environment, folder: &Path, options: &[&str]) -> Result<Cost> {
    let check = environment.atomfix(folder, "check").args(["./app", "--until-failure", "--max-schedules", MOST_EXECUTIONS]);
    let (result, _) = check.args(options).search(&[])?;
    Ok(match result.failures.iter().filter_map(|failure| failure.first).min() {
        Some(first) => Cost { executions: u32::try_from(first)?.into(), milliseconds: result.seconds * 1e3 },
        None => Cost { executions: f64::INFINITY, milliseconds: f64::INFINITY },
    })
}

fn row(name: &str, costs: &[Cost]) -> impl Iterator<Item = String> {
    let executions = costs.iter().map(|cost| cost.executions);
    let milliseconds = mean_median(costs.iter().map(|cost| cost.milliseconds)).map(|median| (median * 10.0).round() / 10.0);
    let numbers = executions.clone().chain(mean_median(executions)).chain(milliseconds);
    [name.to_owned()].into_iter().chain(numbers.map(|number| if number.is_finite() { number.to_string() } else { "not found".to_owned() }))
}
