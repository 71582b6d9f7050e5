//! Random litmus tests: the outcomes and races that searches find, in the pure model and in the real engine, against those of the RC11 oracle.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};
use explorer::memory::Choices;
use explorer::select::config::{Config, Name};
use explorer::systematic::iterative::Preemptions;
use simulator::litmus::{Litmus, allowed, explore, random, source};

use crate::child::Child;

const PATIENCE: Duration = Duration::from_secs(600);
const SEARCHES: [(Name, Choices); 2] = [(Name::Dpor, Choices::Needed), (Name::SleepSets, Choices::All)];

/// The tests with these seeds on which the pure model differs.
pub(super) fn interpreted(seeds: Range<u64>) -> Vec<String> {
    let mut problems = Vec::new();
    for text in seeds.map(random) {
        let test = Litmus::parse(&text);
        let expected = allowed(&test);
        for (name, choices) in SEARCHES {
            let found =
                explore(&test, choices, &mut *Config { name, preemptions: Preemptions::Unlimited, executions: None, seed: 0 }.build());
            let forbidden = found.outcomes.difference(&expected.outcomes).count();
            problems.extend((found != expected).then(|| format!("{name} differs, with {forbidden} forbidden outcomes: {text}")));
        }
    }
    problems
}

/// Those on which `atomfix check` differs.
pub(super) fn compiled(atomfix: &Path, seeds: Range<u64>) -> Result<Vec<String>> {
    let (folder, texts) = (tempfile::tempdir()?, seeds.map(random).collect::<Vec<_>>());
    let tests: Vec<Litmus> = texts.iter().map(|text| Litmus::parse(text)).collect();
    let command = |line: &str| Child::new(atomfix, PATIENCE).within(folder.path()).args(line.split(' '));
    std::fs::write(folder.path().join("app.c"), source(&tests))?;
    command("cc -O1 -pthread app.c -o app").run()?.succeeded()?;
    let mut problems = Vec::new();
    for (number, (test, text)) in tests.iter().zip(texts).enumerate() {
        let check = command("check ./app --memory-model c11 --races --outcomes --strategy dpor");
        let result =
            check.explore(&folder.path().join("app.json"), &[number.to_string()])?.results.pop().context("a report has a result")?;
        let (expected, found) = (allowed(test), result.outcomes.into_iter().map(|outcome| outcome.text).collect::<BTreeSet<_>>());
        let is_same = found == expected.outcomes.iter().map(|outcome| format!("{outcome:?}")).collect();
        problems.extend(
            (!is_same || !result.complete || result.failures.is_empty() == expected.races).then(|| format!("check differs: {text}")),
        );
    }
    Ok(problems)
}
