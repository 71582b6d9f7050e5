//! The two tools, each with its build of a package, and what each reports of one mutant.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::catalog::{PRELUDE, Package};
use crate::mutation::screen::{Candidate, candidates_in, reached_in, with_candidates};
use crate::session::{Environment, bundled, in_parallel};
use crate::source;

/// Tests sleep most of the time, so up to this many copies of a suite run at once under ThreadSanitizer.
const MOST_COPIES: u32 = 12;
/// Each copy has a folder for temporary files in memory, so that it does not wait for the disk, and a network of its own.
const COPY: &str = r#"export TEST_TMPDIR=$(mktemp -d -p /dev/shm) UV_RUN_AS_ROOT=1; cp -r listed $TEST_TMPDIR; cd $TEST_TMPDIR/listed"#;

/// Stands before the test of a failure. Where a package wraps its waits, all its hangs have one place.
const IN_TEST: &str = " in ";

/// What a tool said of a mutant.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Reports {
    /// The source lines of data races, lock-order inversions and other warnings.
    pub(super) races: BTreeSet<String>,
    /// Tests that failed; with atomfix, the kind, the place and the test of each failure.
    pub(super) failures: BTreeSet<String>,
    pub(super) cpu: Duration,
}

impl Reports {
    /// Those that the package does not get without a mutant, in whatever test.
    pub(super) fn beyond(&self, known: &Self) -> Self {
        let is_known = |failure: &String| known.failures.iter().any(|own| own.split(IN_TEST).next() == failure.split(IN_TEST).next());
        let failures = self.failures.iter().filter(|failure| !is_known(failure)).cloned().collect();
        Self { races: &self.races - &known.races, failures, cpu: self.cpu }
    }

    pub(super) fn add(&mut self, more: Self) {
        self.races.extend(more.races);
        self.failures.extend(more.failures);
        self.cpu += more.cpu;
    }

    pub(super) fn is_empty(&self) -> bool {
        self.races.is_empty() && self.failures.is_empty()
    }
}

/// The two builds of a package.
pub(super) struct Builds<'a> {
    environment: &'a Environment,
    package: &'a Package,
    source: PathBuf,
    /// Holds the builds and the results.
    pub(super) folder: PathBuf,
    pub(super) candidates: Vec<Candidate>,
    explored: PathBuf,
    sanitized: PathBuf,
}

impl<'a> Builds<'a> {
    /// Fetches the package, and finds its mutants. Nothing is built yet.
    pub(super) fn open(environment: &'a Environment, package: &'a Package) -> Result<Self> {
        let (source, folder) = (package.source.fetch(environment)?, environment.work.join("planted").join(package.name));
        let candidates =
            candidates_in(package.mutated, &|file| fs::read_to_string(source.join(file)).with_context(|| file.to_owned()), 1, 1)?;
        Ok(Self { environment, package, source, candidates, explored: folder.join("atomfix"), sanitized: folder.join("tsan"), folder })
    }

    /// A file as Debian has it.
    pub(super) fn read(&self, file: &str) -> Result<String> {
        fs::read_to_string(self.source.join(file)).with_context(|| file.to_owned())
    }

    /// Gives both builds all mutants, of which the variable `MUTANT` selects one.
    pub(super) fn plant_in_both(&self) -> Result<()> {
        self.plant_all()?;
        let tools = "CC=clang-22 CXX=clang++-22 FLAGS=-fsanitize=thread";
        self.build(&self.sanitized, tools, &|file, text| with_candidates(file, text, &self.candidates))
    }

    /// The same for atomfix's build alone.
    pub(super) fn plant_all(&self) -> Result<()> {
        self.plant(&|file, text| with_candidates(file, text, &self.candidates))
    }

    /// Makes atomfix's build with what `edit` makes of each mutated file.
    pub(super) fn plant(&self, edit: &dyn Fn(&str, &str) -> String) -> Result<()> {
        self.build(&self.explored, r#"CC="$ATOMFIX cc" CXX="$ATOMFIX c++" FLAGS="#, edit)
    }

    fn build(&self, tree: &Path, tools: &str, edit: &dyn Fn(&str, &str) -> String) -> Result<()> {
        if !tree.join("built").exists() {
            source::copy(&self.source, tree)?;
        }
        for file in self.package.mutated.split_whitespace() {
            let text = edit(file, &self.read(file)?);
            if fs::read_to_string(tree.join(file))? != text {
                fs::write(tree.join(file), text)?;
            }
        }
        let selector = bundled("clients/mutation/selector.c");
        let script = format!("export {tools}\n{PRELUDE}\n{}\ntouch built", self.package.build);
        self.environment.shell(tree, &script).env("SELECTOR", &selector).succeed().map(drop)
    }

    /// The mutants that a test executes after it has started a thread.
    pub(super) fn executed(&self) -> Result<BTreeSet<usize>> {
        let script = format!("{COPY}; ctest -V | grep -o 'reached [0-9]*$' | sort -u; rm -r $TEST_TMPDIR");
        let end = self.environment.isolated(&self.explored, &script).env("MUTANT", "threaded").succeed()?;
        Ok(reached_in(&end.stdout))
    }

    /// One `atomfix test`, without the schedules that earlier ones stored.
    pub(super) fn explore(&self, mutant: Option<usize>, seconds: u32, seed: u32) -> Result<Reports> {
        Ok(self.test(mutant, &format!("--timeout {seconds} --seed {seed}"))?.0)
    }

    /// The same with `--coverage`, and its suspects.
    pub(super) fn cover(&self, seconds: u32, seed: u32) -> Result<(Reports, Vec<Value>)> {
        self.test(None, &format!("--timeout {seconds} --seed {seed} --coverage"))
    }

    fn test(&self, mutant: Option<usize>, flags: &str) -> Result<(Reports, Vec<Value>)> {
        let (name, json) = (selection(mutant), self.explored.join("test.json"));
        let script = format!(
            "rm -f test.json; find . -path '*.atomfix/tests' -prune -exec rm -r {{}} +; export TEST_TMPDIR=$(mktemp -d -p /dev/shm) UV_RUN_AS_ROOT=1
             \"$ATOMFIX\" test listed {flags} --json test.json >mutant{name}.log 2>&1; rm -r $TEST_TMPDIR"
        );
        let end = self.environment.isolated(&self.explored, &script).env("MUTANT", &name).run()?;
        let report: Value = serde_json::from_slice(&fs::read(&json).with_context(|| format!("no report; see mutant{name}.log"))?)?;
        let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
        let line = |location: &Value| location.as_str().unwrap_or("?").split(':').take(2).collect::<Vec<_>>().join(":");
        let lines = |race: &Value| [0, 1].map(|side| line(&race["accesses"][side]["stack"][0]["location"]));
        let [races, inversions, warnings] = ["races", "inversions", "warnings"]
            .map(|kind| Vec::from_iter(list(&report["tests"]).iter().flat_map(|test| list(&test[kind]))));
        let locks = inversions.iter().flat_map(|inversion| list(&inversion["locks"])).chain(warnings);
        let locks =
            locks.map(|lock| list(&lock["stack"]).iter().take(2).map(|frame| line(&frame["location"])).collect::<Vec<_>>().join(" "));
        let failure = |bug: &Value| {
            format!(
                "{} at {}{IN_TEST}{}",
                bug["kind"].as_str().unwrap_or("?"),
                line(&bug["location"]),
                bug["tests"][0].as_str().unwrap_or("?")
            )
        };
        let reports = Reports {
            races: races.iter().flat_map(lines).chain(locks).collect(),
            failures: list(&report["bugs"]).iter().map(failure).collect(),
            cpu: end.cpu,
        };
        Ok((reports, list(&report["coverage"]["suspects"])))
    }

    /// Runs the tests under ThreadSanitizer until they have used this processor time, or until `is_enough`.
    pub(super) fn sanitize(&self, mutant: Option<usize>, cpu: Duration, is_enough: impl Fn(&Reports) -> bool) -> Result<Reports> {
        let script = format!("{COPY}; ctest -V --timeout 60 2>&1 | grep -aE 'SUMMARY: |^\\s+[0-9]+ - '; rm -r $TEST_TMPDIR");
        // A report does not make its test fail, so that a failure is the test's own.
        let run =
            || self.environment.isolated(&self.sanitized, &script).env("MUTANT", selection(mutant)).env("TSAN_OPTIONS", "exitcode=0").run();
        let (mut reports, mut copies, mut runs) = (Reports::default(), 1, 0);
        while reports.cpu < cpu && !is_enough(&reports) {
            for end in in_parallel(copies as usize, &vec![(); copies as usize], |()| run())? {
                let end = end?;
                reports.cpu += end.cpu;
                read_sanitized(&end.stdout, &mut reports);
            }
            runs += copies;
            let needed = cpu.saturating_sub(reports.cpu).as_micros().div_ceil((reports.cpu / runs).as_micros().max(1));
            copies = u32::try_from(needed).unwrap_or(MOST_COPIES).min(MOST_COPIES);
        }
        Ok(reports)
    }
}

fn selection(mutant: Option<usize>) -> String {
    mutant.map_or_else(|| "-1".to_owned(), |number| number.to_string())
}

/// Adds ThreadSanitizer's summaries, and the tests that CTest lists as failed.
fn read_sanitized(output: &str, reports: &mut Reports) {
    for line in output.lines() {
        match line.split_once("SUMMARY: ThreadSanitizer: ") {
            Some((_, summary)) => reports.races.insert(summary.to_owned()),
            None => line.split_once(" - ").is_some_and(|(_, test)| reports.failures.insert(test.trim().to_owned())),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_the_unmutated_package_does_not_get_counts() {
        let (mut known, mut all) = (Reports::default(), Reports::default());
        let old = "1: SUMMARY: ThreadSanitizer: data race a.c:3:1 in f\n";
        read_sanitized(old, &mut known);
        read_sanitized(old, &mut all);
        assert!(all.beyond(&known).is_empty());
        read_sanitized("2: SUMMARY: ThreadSanitizer: data race b.c:4:1 in g\n\t  2 - pool (Timeout)\n", &mut all);
        let new = all.beyond(&known);
        assert_eq!(Vec::from_iter(new.races), ["data race b.c:4:1 in g"]);
        assert_eq!(Vec::from_iter(new.failures), ["pool (Timeout)"]);
    }
}
