//! Checks that hardening removes the atomicity violations of SCTBench programs, and changes nothing else.
//!
//! Each program is profiled with its own arguments, hardened, and explored beside its original within one budget. A program that never
//! passes gives no profile, and so gets no lock: that is `no profile`.

use std::collections::BTreeSet;

use anyhow::Result;
use model::report::{Build, CheckResult};

use super::catalog::{Built, Hardening, Program, programs};
use crate::session;
use crate::session::{Environment, Problems, noted};
use crate::table::Table;
use crate::verdict::{result, words};

/// The `--timeout` of each build's search.
const SECONDS: &str = "30";

/// What came of one program.
struct Hardened {
    /// The plan's locks, and its pairs with the lengths of their regions.
    planned: [String; 2],
    original: CheckResult,
    /// The original's where there is no hardened build.
    hardened: CheckResult,
}

/// Prints a row for each program of which something is claimed.
pub fn run(environment: &Environment, built: &Built) -> Result<Problems> {
    let mut table = Table::new(["program", "expected", "locks", "regions", "original", "hardened", "covering", "as expected"]);
    let mut problems = Vec::new();
    for program @ Program { name, hardening, .. } in &programs()? {
        let Some(hardening) = *hardening else { continue };
        eprintln!("{name}");
        let Some(found) = noted(&mut problems, name, harden(environment, built, program)) else { continue };
        let (problem, Hardened { planned: [locks, regions], original, hardened }) = (problem(hardening, &found), found);
        let expected = if hardening == Hardening::Suppressed { "suppressed" } else { "nothing claimed" };
        let verdict = problem.map_or_else(|| "yes".to_owned(), |problem| format!("no: {problem}"));
        table.cells(&[name, &expected, &locks, &regions, &words(&original), &words(&hardened), &hardened.coverage, &verdict]);
        problems.extend(problem.map(|problem| format!("{name}: {problem}")));
    }
    print!("{table}");
    Ok(problems)
}

fn harden(environment: &Environment, built: &Built, program: &Program) -> Result<Hardened> {
    let folder = built.stage(program)?;
    let app = folder.path().join("app");
    let profile = environment.on(&app, "profile")?.args(["--runs", "50", "--seed", "1", "--timeout", "2", "--"]);
    let (explored, planned) = if profile.args(&program.arguments).run()?.status.success() {
        let hardened = environment.harden(&app)?;
        let (stats, locks) = (environment.on(&app, "infer")?.arg("--stats").succeed()?.stdout, session::plan(&app)?.locks);
        let pairs: usize = locks.iter().map(|lock| lock.pairs.len()).sum();
        (hardened, [locks.len().to_string(), format!("{pairs} ({})", lengths(&stats))])
    } else {
        (app, ["no profile", "-"].map(str::to_owned))
    };
    let check = environment.on(&explored, "check")?.args(["--strategy", "portfolio", "--timeout", SECONDS]);
    let report = check.explore(&folder.path().join("app.json"), &program.arguments)?;
    let original = result(&report, Build::Original)?;
    Ok(Hardened { planned, hardened: result(&report, Build::Hardened).unwrap_or_else(|_| original.clone()), original })
}

/// The mean lengths of admitted pairs, from the lines of `infer --stats`.
fn lengths(stats: &str) -> String {
    let part = |line: &str| {
        let mode = line.split_once("pairs admitted, ")?.1.split_whitespace().next()?;
        let (before, after) = line.rsplit_once(" (mean length ")?;
        let (count, length) = (before.rsplit(' ').next()?, after.split(' ').next()?);
        (count != "0").then(|| format!("{count} {mode} of {length}"))
    };
    stats.lines().filter_map(part).collect::<Vec<_>>().join(", ")
}

/// What is not as it should be with one program.
fn problem(expected: Hardening, found: &Hardened) -> Option<&'static str> {
    let kinds = |result: &CheckResult| result.failures.iter().map(|failure| failure.kind).collect::<BTreeSet<_>>();
    let (before, after) = (kinds(&found.original), kinds(&found.hardened));
    match expected {
        Hardening::Suppressed if !after.is_empty() => Some("it still fails"),
        _ if !after.is_subset(&before) => Some("it fails in a new way"),
        Hardening::Unclaimed if after != before => Some("a failure is gone that no lock repairs"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lengths_come_from_the_statistics() {
        let stats = "locks  2\npairs admitted, READ       0 (mean length 0 nodes)\npairs admitted, EXCLUSIVE  3 (mean length 5 nodes)\n";
        assert_eq!(lengths(stats), "3 EXCLUSIVE of 5");
    }
}
