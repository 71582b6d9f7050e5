//! The rank of each planted bug among the suspects of `atomfix test --coverage`.
//!
//! A static analysis would see all mutants behind their selector, so each is built alone, as a person would have written it.

use anyhow::Result;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Options;
use super::catalog::Package;
use super::tools::{Builds, Reports};
use crate::journal::kept;
use crate::mutation::operators::{self, Operator};
use crate::mutation::screen::Candidate;
use crate::session::{Environment, Problems};
use crate::table::Table;

/// The terminal shows so many suspects.
const FIRST: usize = 10;
/// The runs without a mutant.
const BASELINE: u32 = 2;

#[derive(Serialize, Deserialize)]
pub(super) struct Ranked {
    is_split: bool,
    /// Whether the run has a race or a failure that those without a mutant lack.
    is_revealed: bool,
    /// From 1.
    rank: Option<usize>,
}

pub(super) fn measure(environment: &Environment, package: &Package, &Options { seconds, most, .. }: &Options) -> Result<Vec<Ranked>> {
    let (builds, results) =
        (Builds::open(environment, package)?, environment.folder(&format!("planted/{}/ranks-{seconds}", package.name))?);
    let executed = kept(&builds.folder.join("executed.json"), || builds.plant_all().and_then(|()| builds.executed()))?;
    let known = kept(&results.join("unmutated.json"), || {
        builds.plant(&|_, text| text.to_owned())?;
        let mut known = Reports::default();
        (0..BASELINE).try_for_each(|seed| builds.cover(seconds, seed).map(|(reports, _)| known.add(reports))).map(|()| known)
    })?;
    let ranked = |&number: &usize| {
        let bug @ Candidate { name, mutation, .. } = &builds.candidates[number];
        let ranked = kept(&results.join(format!("{number}-{name}.json")), || {
            builds.plant(&|file, text| if file == bug.file { operators::apply(text, mutation) } else { text.to_owned() })?;
            let ((reports, suspects), text) = (builds.cover(seconds, 0)?, builds.read(bug.file)?);
            let rank = suspects.iter().position(|suspect| is_about(suspect, bug, &text)).map(|index| index + 1);
            Ok(Ranked {
                is_split: matches!(mutation.operator, Operator::Split { .. }),
                is_revealed: !reports.beyond(&known).is_empty(),
                rank,
            })
        })?;
        let rank = ranked.rank.map_or_else(|| "no suspect".to_owned(), |rank| format!("suspect {rank}"));
        println!("{} {name}: {rank}{}", package.name, if ranked.is_revealed { "; a test reveals it" } else { "" });
        Ok(ranked)
    };
    executed.iter().take(most).map(ranked).collect()
}

/// Whether a suspect is of the bug's kind, and names the line of the split or one of the section that has lost its lock.
fn is_about(suspect: &Value, bug: &Candidate, text: &str) -> bool {
    let (is_split, lines) = match bug.mutation.operator {
        Operator::Split { after, .. } => (true, after..=after),
        Operator::Remove { .. } => (false, bug.mutation.section..=operators::last_line(text, &bug.mutation)),
    };
    let mut named = suspect["lines"].as_array().into_iter().flatten();
    (suspect["kind"] == "split-section") == is_split
        && suspect["file"].as_str().is_some_and(|file| file.ends_with(bug.file))
        && named.any(|named| lines.clone().any(|line| *named == line + 1))
}

/// Prints how many are among the first suspects. Returns the target if it is missed.
pub(super) fn report(packages: &[(&str, Vec<Ranked>)]) -> Problems {
    let columns: [fn(&Ranked) -> bool; 3] = [|bug| !bug.is_revealed, |bug| bug.is_split, |bug| !bug.is_split];
    let count = |bugs: &[&Ranked], is_in: fn(&Ranked) -> bool| {
        let own = || bugs.iter().filter(|bug| is_in(bug));
        (own().filter(|bug| bug.rank.is_some_and(|rank| rank <= FIRST)).count(), own().count())
    };
    let mut table = Table::new(["among the first ten", "that no test reveals", "all splits", "all removed locks"]);
    let all: Vec<&Ranked> = packages.iter().flat_map(|(_, bugs)| bugs).collect();
    for (name, bugs) in packages.iter().map(|(name, bugs)| (*name, Vec::from_iter(bugs))).chain([("all", all.clone())]) {
        let cells = columns.map(|column| count(&bugs, column)).map(|(found, planted)| format!("{found} of {planted}"));
        table.row([name.to_owned()].into_iter().chain(cells));
    }
    let (found, hidden) = count(&all, columns[0]);
    print!("\n{table}");
    Vec::from_iter((5 * found < 4 * hidden).then(|| format!("{found} of {hidden} unrevealed bugs rank high, not 80 %")))
}
