//! `atomfix test`, with default flags, on the unmodified test suites of Debian's source packages.
//!
//! Each suite is a debug build, and runs in a network namespace that has only the loopback interface. A failure that is not among the
//! examined ones is a problem: it is a new bug or a false failure.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use model::report::CheckResult;
use serde::Deserialize;

use super::suite_catalog::{PRELUDE, SUITES, Suite};
use crate::measure::median;
use crate::session::{Environment, Problems, chosen, noted};
use crate::table::{Table, or_dash};

/// The share of threaded tests that is to be explored, in percent.
const EXPLORED: usize = 90;
/// Runs a command for which `unshare` fails.
const REFUSE: &str = include_str!("../../../cli/tests/sandboxed/refuse.c");
/// The columns of [`row`].
pub(crate) const HEAD: [&str; 8] = ["suite", "tests", "threaded", "explored", "failed", "timing", "inconclusive", "median schedules/s"];

/// The arguments of `explore-suites`.
#[derive(clap::Args)]
pub struct Options {
    /// Use the builds of an earlier run, without its stored schedules
    #[arg(long)]
    reuse: bool,
    /// Explore each suite a second time with namespaces refused, as in Docker
    #[arg(long)]
    without_namespaces: bool,
    /// Suites to take; all if none is named
    names: Vec<String>,
}

#[derive(Deserialize)]
struct Report {
    tests: Vec<Test>,
}

/// A test in the JSON report of `atomfix test`.
#[derive(Deserialize)]
pub(crate) struct Test {
    pub(crate) name: String,
    pub(crate) status: String,
    pub(crate) summary: String,
    pub(crate) seconds: f64,
    pub(crate) result: Option<CheckResult>,
}

/// Explores the named suites, or all, and prints the table.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let mut table = Table::new(HEAD);
    let (mut all, mut problems) = (Vec::new(), Vec::new());
    for suite in chosen(&SUITES, &options.names, |suite| suite.name)? {
        let mut explore_by = |launcher: &str, name: &str| {
            let tests = noted(&mut problems, name, explore(environment, suite, options.reuse || !launcher.is_empty(), launcher))?;
            let is_new = |test: &&Test| test.status == "failed" && !suite.is_examined(&test.summary);
            problems.extend(tests.iter().filter(is_new).map(|test| format!("{}: to be examined: {}", test.name, test.summary)));
            table.row(row(name, &tests));
            Some(tests)
        };
        let Some(tests) = explore_by("", suite.name) else { continue };
        let name = format!("{}, without namespaces", suite.name);
        if let Some(others) = options.without_namespaces.then(|| explore_by("./refuse", &name)).flatten()
            && 100 * counts(&others).1 < EXPLORED * counts(&tests).1
        {
            problems.push(format!("{name}: fewer than {EXPLORED}% as many tests were explored"));
        }
        all.extend(tests);
    }
    table.row(row("all", &all));
    problems.extend(shortfall(&all));
    print!("{table}");
    Ok(problems)
}

/// The problem, if too few of these tests were explored.
pub(crate) fn shortfall(tests: &[Test]) -> Option<String> {
    let (threaded, explored) = counts(tests);
    (100 * explored < EXPLORED * threaded)
        .then(|| format!("{explored} of {threaded} threaded tests were explored, which is less than {EXPLORED}%"))
}

/// The verdicts on the tests whose programs were built. The output of `atomfix test` stays in the suite's folder.
fn explore(environment: &Environment, suite: &Suite, reuses: bool, launcher: &str) -> Result<Vec<Test>> {
    let folder = environment.work.join(format!("explored-{}", suite.name));
    if !(reuses && folder.join("built").exists()) {
        suite.package.build(environment, &folder, &format!("{PRELUDE}\n{}\ntouch built", suite.build))?;
    }
    fs::write(folder.join("refuse.c"), REFUSE)?;
    let name = if launcher.is_empty() { "test" } else { "refused" };
    let script = format!(
        "rm -f {name}.json; find . -path '*.atomfix/tests' -prune -exec rm -r {{}} +; cc refuse.c -o refuse
         {launcher} \"$ATOMFIX\" test {} --timeout {} -v --json {name}.json >{name}.log 2>&1",
        suite.target, suite.seconds
    );
    environment.isolated(&folder, &script).run()?;
    let file = folder.join(name);
    let tests = read(&file.with_extension("json")).with_context(|| format!("no report; see {}.log", file.display()))?;
    Ok(tests.into_iter().filter(|test| !test.summary.contains("not built")).collect())
}

pub(crate) fn read(path: &Path) -> Result<Vec<Test>> {
    Ok(serde_json::from_slice::<Report>(&fs::read(path)?)?.tests)
}

fn count(tests: &[Test], status: &str) -> usize {
    tests.iter().filter(|test| test.status == status).count()
}

/// How many tests have threads, and how many of those were explored. Any that is inconclusive counts as having threads.
fn counts(tests: &[Test]) -> (usize, usize) {
    let threaded = tests.len() - count(tests, "skipped");
    (threaded, threaded - count(tests, "inconclusive"))
}

pub(crate) fn row(name: &str, tests: &[Test]) -> [String; 8] {
    let (threaded, explored) = counts(tests);
    let passed = tests.iter().filter(|test| test.status == "passed");
    let median =
        or_dash(median(passed.filter_map(|test| Some(test.result.as_ref()?.schedules_per_second))).map(|rate| format!("{rate:.0}")));
    let [failed, timing, inconclusive] = ["failed", "timing", "inconclusive"].map(|status| count(tests, status).to_string());
    [name.to_owned(), tests.len().to_string(), threaded.to_string(), explored.to_string(), failed, timing, inconclusive, median]
}
