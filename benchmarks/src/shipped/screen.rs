//! Selects the bugs of a package: mutants that fail the load and pass its own tests. atomfix serves only as the compiler.
//!
//! One build holds all candidates behind a selector. Only those that fail there are built by themselves, and judged again.

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};

use super::load::{Load, Rate};
use super::tree::{Tree, Variant};
use crate::journal::kept;
use crate::measure::alternate;
use crate::mutation::operators::{self, Operator};
use crate::mutation::screen::{Candidate, candidates_in, reached_in, with_candidates};
use crate::session::LIMIT;

const SEED: u64 = 1;
const SPLITS_OF_A_SECTION: usize = 2;
const SELECTOR: &str = include_str!("../../clients/shipped/selector.h");
const UNMUTATED_RUNS: usize = 20;
/// A candidate that fails behind the selector is built by itself. It must then fail so often,
const FAILING: Rate = Rate { wrong: 3, runs: 15 };
/// and pass its own tests so often in a row.
const TEST_RUNS: usize = 3;

/// The times of the unmutated package, from which the limits derive.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Baseline {
    pub(super) load: Duration,
    tests: Duration,
}

pub(super) struct Bug {
    pub(super) name: String,
    pub(super) variant: Variant,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Screened {
    PassesLoad,
    FailsRarely,
    FailsTests,
    Kept,
}

/// Checks that the unmutated package passes its tests, and every run of the load.
pub(super) fn baseline(tree: &Tree<'_>) -> Result<Baseline> {
    kept(&tree.folder.join("baseline.json"), || {
        let unmutated = tree.unmutated()?;
        unmutated.plant()?;
        let tests = unmutated.step("tests", LIMIT)?.succeeded().context("the tests fail without a bug")?.wall;
        let load = Load::new(tree, &unmutated.original(), Duration::from_secs(60));
        let medians = alternate(UNMUTATED_RUNS, &[load], Load::cost).context("the load fails without a bug")?;
        Ok(Baseline { load: medians[0].wall, tests })
    })
}

/// The first bugs in the order of the seed. A critical section gives at most one.
pub(super) fn bugs(tree: &Tree<'_>, baseline: Baseline, most: usize) -> Result<Vec<Bug>> {
    let candidates = candidates_in(tree.package.mutated, &|file| tree.read(file), SEED, SPLITS_OF_A_SECTION)?;
    let selectable = |file| Ok((file, with_candidates(file, &tree.read(file)?, &candidates) + SELECTOR));
    let all = tree.variant("screening", &tree.package.mutated.split_whitespace().map(selectable).collect::<Result<Vec<_>>>()?)?;
    let reached: BTreeSet<usize> = kept(&all.folder.join("reached.json"), || {
        all.plant()?;
        Ok(reached_in(&Load::new(tree, &all.original(), LIMIT).run()?.succeeded()?.stderr))
    })?;
    let (mut bugs, mut sections) = (Vec::new(), BTreeSet::new());
    for number in reached {
        let candidate @ Candidate { name, file, mutation, .. } = &candidates[number];
        if bugs.len() == most || sections.contains(&(file, mutation.section)) {
            continue;
        }
        let screened = kept(&all.folder.join(format!("{name}.json")), || {
            // Few splits can fail at all, so they get fewer runs.
            let runs = if matches!(mutation.operator, Operator::Split { .. }) { 3 } else { 8 };
            let rate = Load::new(tree, &all.original(), hang_limit(baseline.load)).with_mutant(number).rate(Rate { wrong: 1, runs })?;
            let screened = if rate.wrong == 0 { Screened::PassesLoad } else { confirm(tree, baseline, candidate)? };
            println!("{} screened {name}: {screened:?}", tree.package.name);
            Ok(screened)
        })?;
        if screened == Screened::Kept {
            sections.insert((file, mutation.section));
            bugs.push(Bug { name: name.clone(), variant: alone(tree, candidate)? });
        }
    }
    Ok(bugs)
}

fn confirm(tree: &Tree<'_>, baseline: Baseline, candidate: &Candidate) -> Result<Screened> {
    let variant = alone(tree, candidate)?;
    variant.plant()?;
    let screened = judge(tree, baseline, &variant)?;
    if screened != Screened::Kept {
        fs::remove_dir_all(&variant.folder)?;
    }
    Ok(screened)
}

fn judge(tree: &Tree<'_>, baseline: Baseline, variant: &Variant) -> Result<Screened> {
    if Load::new(tree, &variant.original(), hang_limit(baseline.load)).rate(FAILING)?.wrong < FAILING.wrong {
        return Ok(Screened::FailsRarely);
    }
    for _ in 0..TEST_RUNS {
        if !variant.step("tests", hang_limit(baseline.tests))?.status.success() {
            return Ok(Screened::FailsTests);
        }
    }
    Ok(Screened::Kept)
}

fn alone(tree: &Tree<'_>, Candidate { name, file, mutation, .. }: &Candidate) -> Result<Variant> {
    tree.variant(&format!("bugs/{name}"), &[(file, operators::apply(&tree.read(file)?, mutation))])
}

/// Tight, since most of the time of screening goes into mutants that hang.
fn hang_limit(usual: Duration) -> Duration {
    usual * 3 + Duration::from_secs(2)
}
