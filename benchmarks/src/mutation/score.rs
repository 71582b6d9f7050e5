//! Runs the mutation benchmark and counts every mutant, discarded ones included.
//!
//! Each result is saved as soon as it is known, so a run that is interrupted or out of time continues where it stopped. Screening
//! results are kept for all builds of atomfix, and repair results for the build that produced them.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

use super::build::Tree;
use super::screen::{self, Candidate, Screen, Screened};
use super::subject::{SUBJECTS, Subject};
use super::trial::{self, Trial};
use super::{long, patch};
use crate::journal::{Journal, fingerprint};
use crate::session::{Environment, Problems, noted};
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

/// Prints a line for each failing mutant, and the table of counts.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    for name in &options.names {
        ensure!(SUBJECTS.iter().any(|subject| subject.name.starts_with(name)), "there is no subject '{name}'");
    }
    let build = format!("{}-{}", fingerprint(&[&environment.atomfix])?, u8::from(options.fix) + 2 * u8::from(options.patch));
    let deadline = Instant::now() + Duration::from_secs(60) * options.minutes;
    let run = Run { environment, options, deadline, build };
    let (mut mutants, mut problems) = (Vec::new(), Vec::new());
    let wanted = |subject: &&Subject| options.names.is_empty() || options.names.iter().any(|name| subject.name.starts_with(name));
    if options.long {
        let needed = SUBJECTS.iter().filter(wanted).take_while(|_| run.has_time()).map(|subject| run.long(subject));
        print!("\n{}", long::table(&needed.collect::<Result<Vec<_>>>()?.concat()));
        return Ok(problems);
    }
    for subject in SUBJECTS.iter().filter(wanted) {
        mutants.extend(noted(&mut problems, subject.name, run.subject(subject)).into_iter().flatten());
    }
    print!("\n{}", table(&mutants, options));
    Ok(problems)
}

struct Run<'a> {
    environment: &'a Environment,
    options: &'a Options,
    deadline: Instant,
    /// A hash of the `atomfix` executable and of how it repairs.
    build: String,
}

impl Run<'_> {
    fn has_time(&self) -> bool {
        Instant::now() < self.deadline
    }

    fn subject(&self, subject: &Subject) -> Result<Vec<Mutant>> {
        let seed = self.options.seed;
        let tree = Tree::open(self.environment, subject)?;
        let mut candidates = screen::candidates(&tree, seed)?;
        let screened = self.screen(&tree, &candidates)?;
        candidates.truncate(self.sampled(&candidates, &screened));
        let mut trials = Journal::<Trial>::open(tree.folder(&format!("trials-{seed}-{}.json", self.build)))?;
        for candidate in &candidates {
            let Some(Screened::Fails { test, kind }) = screened.get(&candidate.name) else { continue };
            if trials.get(&candidate.name).is_none() && self.has_time() {
                let trial = if self.options.patch {
                    Some(patch::run(&tree, candidate, test)?)
                } else {
                    trial::prepare(&tree, candidate, test, seed, self.options.fix)?;
                    (!self.options.screen_only).then(|| trial::run(&tree, candidate)).transpose()?
                };
                if let Some(trial) = trial {
                    trials.put(&candidate.name, trial)?;
                }
            }
            let outcome = trials.get(&candidate.name).map(|trial| format!("{} ({})", trial.verdict, trial.detail));
            println!("{}/{}: {kind}: {}", subject.name, candidate.name, outcome.as_deref().unwrap_or("pending"));
        }
        let mutant = |Candidate { name, .. }| Mutant {
            subject: subject.name,
            screened: screened.get(&name).cloned(),
            trial: trials.get(&name).cloned(),
        };
        Ok(candidates.into_iter().map(mutant).collect())
    }

    fn long(&self, subject: &Subject) -> Result<Vec<long::Needed>> {
        let tree = Tree::open(self.environment, subject)?;
        let candidates = screen::candidates(&tree, self.options.seed)?;
        long::compare(&tree, &candidates, &self.screen(&tree, &candidates)?, self.options.seed)
    }

    /// How many candidates, from the first, hold the sample; all of them until enough are known to fail.
    fn sampled(&self, candidates: &[Candidate], screened: &Journal<Screened>) -> usize {
        let mut ends =
            (1..=candidates.len()).filter(|&end| matches!(screened.get(&candidates[end - 1].name), Some(Screened::Fails { .. })));
        self.options.sample.and_then(|size| size.checked_sub(1).map_or(Some(0), |last| ends.nth(last))).unwrap_or(candidates.len())
    }

    fn screen(&self, tree: &Tree<'_>, candidates: &[Candidate]) -> Result<Journal<Screened>> {
        let mut screened = Journal::open(tree.folder("screened.json"))?;
        let open: Vec<_> = candidates.iter().enumerate().filter(|(_, candidate)| screened.get(&candidate.name).is_none()).collect();
        if open.first().is_some_and(|&(number, _)| number < self.sampled(candidates, &screened)) && self.has_time() {
            let screen = Screen::new(tree, candidates, self.options.seed)?;
            for (number, candidate) in open.into_iter().take_while(|_| self.has_time()) {
                if number >= self.sampled(candidates, &screened) {
                    break;
                }
                screened.put(&candidate.name, screen.classify(number).with_context(|| candidate.name.clone())?)?;
            }
        }
        Ok(screened)
    }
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
    let mut table = Table::new(&heads[..columns]);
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
        table.row(&row[..columns]);
    }
    table
}
