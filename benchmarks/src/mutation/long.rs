//! Prediction against PCT on long executions. The mutants' own tests are short, so their threads are padded with correct shared work.

use std::fs;

use anyhow::{Context, Result};
use model::report::{Build, FailureKind};

use super::build::Tree;
use super::screen::{Candidate, Screened, selectable};
use crate::journal::Journal;
use crate::table::Table;
use crate::verdict::result;

/// A strategy that has found nothing after so many executions counts as needing that many.
const MOST_EXECUTIONS: u32 = 300;
const STRATEGIES: [&str; 2] = ["predict", "pct"];

/// For one mutant, the executions that each strategy needed.
pub(super) type Needed = [u32; STRATEGIES.len()];

/// Explores each failing mutant of a subject.
pub(super) fn compare(tree: &Tree<'_>, candidates: &[Candidate], screened: &Journal<Screened>, seed: u64) -> Result<Vec<Needed>> {
    fs::write(tree.folder("padding.c"), include_str!("../../clients/mutation/padding.c"))?;
    let objects = "selector.o ../padding.o -Wl,--wrap=pthread_create";
    tree.run("test -e ../padding.o || \"$ATOMFIX\" cc -O1 -g -c ../padding.c -o ../padding.o")?;
    let (folder, mut all) = (tree.variant(&format!("padded-{seed}"), &selectable(tree, candidates)?, objects)?, Vec::new());
    for (number, candidate) in candidates.iter().enumerate() {
        let Some(Screened::Fails { test, .. }) = screened.get(&candidate.name) else { continue };
        let [predicted, sampled] = STRATEGIES.map(|strategy| -> Result<u32> {
            let check = tree.environment.atomfix(&folder, "check").env("MUTANT", number.to_string()).args(["./app", "--until-failure"]);
            let check = check.args(["--strategy", strategy, "--max-schedules", &MOST_EXECUTIONS.to_string()]);
            let report = check.explore(&folder.join("report.json"), &tree.arguments(test)).with_context(|| candidate.name.clone())?;
            let first = result(&report, Build::Original)?
                .failures
                .iter()
                .find(|failure| failure.kind != FailureKind::StepLimit)
                .and_then(|failure| failure.first);
            Ok(first.map_or(Ok(MOST_EXECUTIONS), u32::try_from)?)
        });
        let needed = [predicted?, sampled?];
        println!("{}/{}: predict {}, pct {}", tree.subject.name, candidate.name, needed[0], needed[1]);
        all.push(needed);
    }
    Ok(all)
}

pub(super) fn table(all: &[Needed]) -> Table {
    let mut table = Table::new(["strategy", "mutants", &format!("found within {MOST_EXECUTIONS} executions"), "median executions"]);
    for (column, strategy) in STRATEGIES.into_iter().enumerate() {
        let mut found: Vec<u32> = all.iter().map(|needed| needed[column]).filter(|&needed| needed < MOST_EXECUTIONS).collect();
        found.sort_unstable();
        let median = found.get(all.len() / 2).map_or_else(|| format!("over {MOST_EXECUTIONS}"), u32::to_string);
        table.cells(&[&strategy, &all.len(), &found.len(), &median]);
    }
    table
}
