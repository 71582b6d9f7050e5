//! Finds the mutants that pass most plain runs and fail under `check`. No profile or plan is involved.
//!
//! All candidates of a subject are compiled into one executable and selected by an environment variable, so screening costs one build.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use model::report::{Build, CheckResult, Failure, FailureKind};
use serde::{Deserialize, Serialize};

use super::build::Tree;
use super::operators::{self, Mutation, Operator};
use crate::child::Child;
use crate::verdict::result;

/// So that a long section does not outweigh the others.
const SPLITS_OF_A_SECTION: usize = 2;
const PLAIN_RUNS: usize = 10;
const MOST_PLAIN_FAILURES: usize = 2;
const PLAIN_LIMIT: Duration = Duration::from_secs(5);

/// A mutation of one of a subject's files.
#[derive(Clone, Debug)]
pub(crate) struct Candidate {
    pub name: String,
    pub file: &'static str,
    pub mutation: Mutation,
    /// Its place in the random order of the seed.
    pub rank: u64,
}

/// What screening found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Screened {
    NotExecuted,
    /// It fails too often without exploration to have passing runs.
    FailsPlainly,
    /// It misuses a mutex, as when a callee unlocks the one whose lock was removed.
    Invalid,
    NoFailure,
    Fails {
        test: String,
        kind: FailureKind,
    },
}

/// The removal of each critical section, and the splits that the seed selects.
pub(super) fn candidates(tree: &Tree<'_>, seed: u64) -> Result<Vec<Candidate>> {
    candidates_in(tree.subject.mutated, &|file| tree.read(file), seed, SPLITS_OF_A_SECTION)
}

/// The same for some files, in the order of the seed, with so many splits of a section.
pub(crate) fn candidates_in(files: &'static str, read: &dyn Fn(&str) -> Result<String>, seed: u64, most: usize) -> Result<Vec<Candidate>> {
    let mut all = Vec::new();
    for file in files.split_whitespace() {
        for mutation in operators::mutations(&read(file)?) {
            let name = format!("{}-{}", file.rsplit('/').next().unwrap_or(file), mutation.name());
            let rank = name.bytes().fold(seed, |hash, byte| (hash.rotate_left(29) ^ u64::from(byte)).wrapping_mul(0x9E37_79B9_7F4A_7C15));
            all.push(Candidate { name, file, mutation, rank });
        }
    }
    all.sort_by_key(|candidate| candidate.rank);
    let mut splits = BTreeMap::new();
    all.retain(|Candidate { file, mutation, .. }| {
        let count = splits.entry((*file, mutation.section, matches!(mutation.operator, Operator::Split { .. }))).or_insert(0);
        *count += 1;
        *count <= most
    });
    Ok(all)
}

/// Correct programs that poll, such as zstd, reach the step limit under unfair schedules. `check` calls that inconclusive; here it
/// counts as a failure unless it is rare.
pub(super) fn with_frequent_cuts(mut result: CheckResult) -> CheckResult {
    if result.cut * 20 > result.schedules {
        result.failures.push(Failure {
            kind: FailureKind::StepLimit,
            message: "many executions did not end".to_owned(),
            location: "?".to_owned(),
            schedule: String::new(),
            violations: Vec::new(),
            count: result.cut,
            first: None,
        });
    }
    result
}

/// The text of each mutated file, with all its candidates in it.
pub(super) fn selectable(tree: &Tree<'_>, candidates: &[Candidate]) -> Result<Vec<(&'static str, String)>> {
    tree.subject.mutated.split_whitespace().map(|file| Ok((file, with_candidates(file, &tree.read(file)?, candidates)))).collect()
}

/// The text of one file, with those of the candidates that belong to it.
pub(crate) fn with_candidates(file: &str, text: &str, candidates: &[Candidate]) -> String {
    let own = candidates.iter().enumerate().filter(|(_, candidate)| candidate.file == file);
    operators::apply_selectable(text, own.map(|(number, own)| (number, &own.mutation)))
}

/// The numbers of the candidates that a selector has printed as executed.
pub(crate) fn reached_in(output: &str) -> BTreeSet<usize> {
    output.lines().filter_map(|line| line.strip_prefix("reached ")?.parse().ok()).collect()
}

/// The executable with all candidates.
pub(super) struct Screen<'a> {
    tree: &'a Tree<'a>,
    folder: PathBuf,
    /// For each test, the numbers of the candidates that it executes.
    reached: Vec<(&'static str, BTreeSet<usize>)>,
}

impl<'a> Screen<'a> {
    /// Builds it, and checks that every test passes without a mutation.
    pub(super) fn new(tree: &'a Tree<'a>, candidates: &[Candidate], seed: u64) -> Result<Self> {
        let folder = tree.variant(&format!("screen-{seed}"), &selectable(tree, candidates)?, "selector.o")?;
        let mut screen = Self { tree, folder, reached: Vec::new() };
        for test in tree.subject.tests {
            let mut reached = BTreeSet::new();
            for _ in 0..PLAIN_RUNS {
                let end = screen.plain("list", test).succeed()?;
                reached.extend(reached_in(&end.stderr));
            }
            let failure = screen.explore("-1", test)?;
            ensure!(failure.is_none(), "test '{test}' fails without a mutation: {failure:?}");
            screen.reached.push((test, reached));
        }
        Ok(screen)
    }

    /// Runs the tests that execute a candidate until one fails.
    pub(super) fn classify(&self, number: usize) -> Result<Screened> {
        let mutant = number.to_string();
        let mut screened = Screened::NotExecuted;
        for (test, _) in self.reached.iter().filter(|(_, reached)| reached.contains(&number)) {
            match self.explore(&mutant, test)?.map(|failure| failure.kind) {
                None => screened = Screened::NoFailure,
                Some(FailureKind::Misuse) => return Ok(Screened::Invalid),
                Some(_) if self.fails_plainly(&mutant, test)? => return Ok(Screened::FailsPlainly),
                Some(kind) => return Ok(Screened::Fails { test: (*test).to_owned(), kind }),
            }
        }
        Ok(screened)
    }

    fn fails_plainly(&self, mutant: &str, test: &str) -> Result<bool> {
        let mut failures = 0;
        for _ in 0..PLAIN_RUNS {
            failures += usize::from(!self.plain(mutant, test).run()?.status.success());
            if failures > MOST_PLAIN_FAILURES {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn plain(&self, mutant: &str, test: &str) -> Child {
        Child::new("./app", PLAIN_LIMIT).within(&self.folder).env("MUTANT", mutant).args(self.tree.arguments(test))
    }

    fn explore(&self, mutant: &str, test: &str) -> Result<Option<Failure>> {
        let check = self.tree.environment.atomfix(&self.folder, "check").env("MUTANT", mutant);
        let check = check.args(["./app", "--until-failure", "--max-schedules", &self.tree.subject.schedules.to_string()]);
        let report = check.explore(&self.folder.join("report.json"), &self.tree.arguments(test))?;
        Ok(with_frequent_cuts(result(&report, Build::Original)?).failures.into_iter().next())
    }
}
