//! Runs the mutation benchmark and counts every mutant, discarded ones included.
//!
//! Each result is saved as soon as it is known, so a run that is interrupted or out of time continues where it stopped. Screening
//! results are kept for all builds of atomfix, and repair results for the build that produced them.

use std::collections::BTreeMap;
use std::fs;
use std::hash::{DefaultHasher, Hasher};
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::build::Tree;
use super::screen::{self, Candidate, Screen, Screened};
use super::subject::{SUBJECTS, Subject};
use super::trial::{self, Trial};
use super::{long, patch};
use crate::real::Environment;
use crate::table::Table;
use crate::verdict::Verdict;

/// What to run.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// Choose split points and seed the profiles by this number
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Start nothing new after this many minutes; the next run continues
    #[arg(long, default_value_t = 60)]
    minutes: u32,
    /// Find and build the failing mutants, and repair none
    #[arg(long)]
    screen_only: bool,
    /// Repair with `atomfix fix` in place of `atomfix harden`
    #[arg(long)]
    fix: bool,
    /// Repair with `atomfix fix --patch`, and count the patches that restore the critical section
    #[arg(long, conflicts_with_all = ["fix", "screen_only", "long"])]
    patch: bool,
    /// Take only the first N failing mutants of each subject, in the order of the seed
    #[arg(long, value_name = "N", conflicts_with = "long")]
    sample: Option<usize>,
    /// Repair none: pad the failing mutants to over 100,000 steps, and compare prediction with PCT
    #[arg(long, conflicts_with_all = ["fix", "screen_only"])]
    long: bool,
    /// Take the subjects whose names begin so: leveldb, memcached, zstd, pbzip2; all if none is named
    names: Vec<String>,
}

struct Mutant {
    subject: &'static str,
    screened: Option<Screened>,
    trial: Option<Trial>,
}

/// The table of counts, and the errors that kept subjects from being scored. `progress` gets a line for each failing mutant.
pub fn run(environment: &Environment, options: &Options, progress: &dyn Fn(String)) -> Result<(Table, Vec<String>)> {
    for name in &options.names {
        ensure!(SUBJECTS.iter().any(|subject| subject.name.starts_with(name)), "there is no subject '{name}'");
    }
    let mut build = DefaultHasher::new();
    build.write(&fs::read(&environment.atomfix)?);
    build.write_u8(u8::from(options.fix) + 2 * u8::from(options.patch));
    let deadline = Instant::now() + Duration::from_secs(60) * options.minutes;
    let run = Run { environment, options, progress, deadline, build: build.finish() };
    let (mut mutants, mut problems) = (Vec::new(), Vec::new());
    let wanted = |subject: &&Subject| options.names.is_empty() || options.names.iter().any(|name| subject.name.starts_with(name));
    if options.long {
        let needed = SUBJECTS.iter().filter(wanted).take_while(|_| run.has_time()).map(|subject| run.long(subject));
        return Ok((long::table(&needed.collect::<Result<Vec<_>>>()?.concat()), problems));
    }
    for subject in SUBJECTS.iter().filter(wanted) {
        match run.subject(subject) {
            Ok(more) => mutants.extend(more),
            Err(error) => problems.push(format!("{}: {error:#}", subject.name)),
        }
    }
    Ok((table(&mutants, options), problems))
}

struct Run<'a> {
    environment: &'a Environment,
    options: &'a Options,
    progress: &'a dyn Fn(String),
    deadline: Instant,
    /// A hash of the `atomfix` executable and of how it repairs.
    build: u64,
}

impl Run<'_> {
    fn has_time(&self) -> bool {
        Instant::now() < self.deadline
    }

    fn subject(&self, subject: &Subject) -> Result<Vec<Mutant>> {
        let seed = self.options.seed;
        let tree = Tree::open(self.environment, subject)?;
        let mut candidates = screen::candidates(&tree, seed)?;
        let mut screened = self.screen(&tree, &candidates)?;
        candidates.truncate(self.sampled(&candidates, &screened));
        let journal = tree.folder(&format!("trials-{seed}-{:016x}.json", self.build));
        let mut trials: BTreeMap<String, Trial> = load(&journal)?;
        for candidate in &candidates {
            let Some(Screened::Fails { test, kind }) = screened.get(&candidate.name) else { continue };
            if !trials.contains_key(&candidate.name) && self.has_time() {
                let trial = if self.options.patch {
                    Some(patch::run(&tree, candidate, test)?)
                } else {
                    trial::prepare(&tree, candidate, test, seed, self.options.fix)?;
                    (!self.options.screen_only).then(|| trial::run(&tree, candidate)).transpose()?
                };
                if let Some(trial) = trial {
                    trials.insert(candidate.name.clone(), trial);
                    save(&journal, &trials)?;
                }
            }
            let outcome = trials.get(&candidate.name).map(|trial| format!("{} ({})", trial.verdict, trial.detail));
            (self.progress)(format!("{}/{}: {kind}: {}", subject.name, candidate.name, outcome.as_deref().unwrap_or("pending")));
        }
        let mutant =
            |Candidate { name, .. }| Mutant { subject: subject.name, screened: screened.remove(&name), trial: trials.remove(&name) };
        Ok(candidates.into_iter().map(mutant).collect())
    }

    fn long(&self, subject: &Subject) -> Result<Vec<long::Needed>> {
        let tree = Tree::open(self.environment, subject)?;
        let candidates = screen::candidates(&tree, self.options.seed)?;
        long::compare(&tree, &candidates, &self.screen(&tree, &candidates)?, self.options.seed, self.progress)
    }

    /// How many candidates, from the first, hold the sample; all of them until enough are known to fail.
    fn sampled(&self, candidates: &[Candidate], screened: &BTreeMap<String, Screened>) -> usize {
        let mut ends =
            (1..=candidates.len()).filter(|&end| matches!(screened.get(&candidates[end - 1].name), Some(Screened::Fails { .. })));
        self.options.sample.and_then(|size| size.checked_sub(1).map_or(Some(0), |last| ends.nth(last))).unwrap_or(candidates.len())
    }

    fn screen(&self, tree: &Tree<'_>, candidates: &[Candidate]) -> Result<BTreeMap<String, Screened>> {
        let journal = tree.folder("screened.json");
        let mut screened = load(&journal)?;
        let open: Vec<_> = candidates.iter().enumerate().filter(|(_, candidate)| !screened.contains_key(&candidate.name)).collect();
        if open.first().is_some_and(|&(number, _)| number < self.sampled(candidates, &screened)) && self.has_time() {
            let screen = Screen::new(tree, candidates, self.options.seed)?;
            for (number, candidate) in open.into_iter().take_while(|_| self.has_time()) {
                if number >= self.sampled(candidates, &screened) {
                    break;
                }
                screened.insert(candidate.name.clone(), screen.classify(number).with_context(|| candidate.name.clone())?);
                save(&journal, &screened)?;
            }
        }
        Ok(screened)
    }
}

fn load<T: DeserializeOwned>(journal: &Path) -> Result<BTreeMap<String, T>> {
    if !journal.exists() {
        return Ok(BTreeMap::new());
    }
    serde_json::from_slice(&fs::read(journal)?).with_context(|| format!("{} is damaged; delete it to start again", journal.display()))
}

fn save(journal: &Path, results: &impl Serialize) -> Result<()> {
    let partial = journal.with_extension("partial");
    fs::write(&partial, serde_json::to_vec_pretty(results)?)?;
    fs::rename(partial, journal).with_context(|| journal.display().to_string())
}

fn table(mutants: &[Mutant], options: &Options) -> Table {
    let heads = [
        "subject",
        "mutants",
        "not executed",
        "invalid",
        "fail plainly",
        "no failure",
        "failing",
        if options.patch { "patched" } else { "repaired" },
        "left",
        "inconclusive",
        "pending",
        "restored",
    ];
    let columns = heads.len() - usize::from(!options.patch);
    let mut table = Table::default();
    table.push(heads[..columns].iter().map(|&head| head.to_owned()).collect());
    let subjects = mutants.chunk_by(|one, other| one.subject == other.subject).map(|group| (group[0].subject, group));
    for (name, group) in subjects.chain([("all", mutants)]) {
        let count = |test: &dyn Fn(&Mutant) -> bool| group.iter().filter(|mutant| test(mutant)).count().to_string();
        let screened = |class: Screened| count(&|mutant| mutant.screened.as_ref() == Some(&class));
        let tried = |verdicts: &[Verdict]| count(&|mutant| mutant.trial.as_ref().is_some_and(|trial| verdicts.contains(&trial.verdict)));
        let fails = |mutant: &Mutant| matches!(mutant.screened, Some(Screened::Fails { .. }));
        let row = [
            name.to_owned(),
            group.len().to_string(),
            screened(Screened::NotExecuted),
            screened(Screened::Invalid),
            screened(Screened::FailsPlainly),
            screened(Screened::NoFailure),
            count(&fails),
            tried(&[Verdict::Suppressed]),
            tried(&[Verdict::Left, Verdict::Error]),
            tried(&[Verdict::NotReproduced, Verdict::Unconfirmed]),
            count(&|mutant| mutant.screened.is_none() || (fails(mutant) && mutant.trial.is_none())),
            count(&|mutant| mutant.trial.as_ref().is_some_and(|trial| trial.restored)),
        ];
        table.push(row[..columns].to_vec());
    }
    table
}
