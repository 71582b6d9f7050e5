//! The fault campaign: injects random lock plans into real programs. Revoking an injected lock is always safe and holding one only excludes
//! schedules, so every run must terminate with a result that the original can produce.
//!
//! `random` makes plans, `kernels` and `real` say what a right result is, `whole` shares out the runs; this file builds, runs and counts.

mod kernels;
mod random;
mod real;
pub mod whole;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Result;
use capture::CaptureError;
use model::ids::fnv1a;
use passes::PassError;
use serde::{Deserialize, Serialize};

use crate::door::Door;
use crate::journal::Journal;
use crate::session::{Environment, Problems, in_parallel};
use random::{Random, Variables};

/// The longest that one run may take. A holder may keep its lock for five seconds, and several may do so in turn.
const LIMIT: Duration = Duration::from_secs(60);
/// Where random plans come from.
const SEED: u64 = 1;
/// Runs at a time. They mostly wait, so more than a processor can run are useful.
const WORKERS: usize = 4;

struct Campaign<'a> {
    environment: &'a Environment,
    /// It defines the locks.
    archive: &'a Path,
    /// What belongs to a problem is left here.
    scratch: &'a Path,
    /// Random plans for each program, and runs of each plan.
    plans: usize,
    runs: usize,
    journal: Journal<Tally>,
}

/// What came out for one program.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Tally {
    name: String,
    /// Plans that were applied.
    plans: usize,
    /// Plans with a place that nothing can be inserted at; another was made for each.
    unplaceable: usize,
    /// Operations of all plans.
    operations: u64,
    runs: usize,
    /// Holds that ended early or never began, by cause.
    events: BTreeMap<String, u64>,
    /// The longest run.
    longest: Duration,
    /// Runs that hung, or whose results the original does not have.
    problems: Problems,
}

impl Tally {
    fn add(&mut self, more: &Self) {
        self.plans += more.plans;
        self.operations += more.operations;
        self.runs += more.runs;
        self.longest = self.longest.max(more.longest);
        self.problems.extend_from_slice(&more.problems);
        for (cause, count) in &more.events {
            *self.events.entry(cause.clone()).or_default() += count;
        }
    }
}

/// Runs a build once with these `ATOMFIX_OPTIONS`: what is wrong with its result, if anything is.
type Judge<'a> = Box<dyn Fn(&Path, &str) -> Result<Option<String>> + Sync + 'a>;

impl Campaign<'_> {
    /// Injects random plans into a program and runs each build, but for those that the journal knows. If any are left, `prepare` makes
    /// its build by `atomfix cc`, and its judge.
    fn examine<'j>(&mut self, name: &str, prepare: impl FnOnce() -> Result<(PathBuf, Judge<'j>)>) -> Result<Tally> {
        let mut tally = self.journal.get(name).cloned().unwrap_or_else(|| Tally { name: name.to_owned(), ..Tally::default() });
        // So many unplaceable plans are enough.
        let is_complete = |tally: &Tally| tally.plans >= self.plans || tally.unplaceable > self.plans;
        if is_complete(&tally) {
            return Ok(tally);
        }
        let (original, judge) = prepare()?;
        let door = Door::open(&original, self.archive)?;
        let variables = Variables::of(&door.program);
        while !is_complete(&tally) {
            let number = (tally.plans + tally.unplaceable) as u64;
            let seed = fnv1a(name.as_bytes()).wrapping_add(SEED << 32).wrapping_add(number);
            let plan = random::hardening(&variables, door.build(), Random(seed));
            let program = self.scratch.join(format!("{name}-{seed:016x}"));
            match door.apply(&plan, &program) {
                Ok(operations) => tally.operations += operations,
                Err(error) if is_unplaceable(&error) => {
                    tally.unplaceable += 1;
                    continue;
                }
                Err(error) => return Err(error.context(format!("{name}, plan {seed:016x}"))),
            }
            tally.plans += 1;
            // Mostly short inspection intervals, so that many happen; now and then the one that users get.
            // Kernels are too short for the budget, so precautions also pause and resume all the time.
            let options = if number % 8 == 7 { "" } else { ":inspect_ms=2:flicker=1" };
            let runs = in_parallel(WORKERS, &Vec::from_iter(0..self.runs), |&number| run(&judge, &program, options, number))?;
            runs.iter().for_each(|run| tally.add(run));
            if runs.iter().all(|run| run.problems.is_empty()) {
                fs::remove_file(&program)?;
            } else {
                fs::write(program.with_extension("toml"), toml::to_string(&plan)?)?;
            }
            self.journal.put(name, tally.clone())?;
            eprintln!("{name}: {} of {} plans, {} runs, {} wrong", tally.plans, self.plans, tally.runs, tally.problems.len());
        }
        Ok(tally)
    }
}

fn is_unplaceable(error: &anyhow::Error) -> bool {
    let unplaceable = |error: &PassError| matches!(error, PassError::Unplaceable { .. });
    error.downcast_ref::<PassError>().is_some_and(unplaceable) && error.downcast_ref::<CaptureError>().is_none()
}

/// The tally of one run.
fn run(judge: &Judge<'_>, program: &Path, options: &str, number: usize) -> Tally {
    let (log, began) = (program.with_extension(format!("{number}.log")), Instant::now());
    let problem = judge(program, &format!("stats=1:log={}{options}", log.display())).unwrap_or_else(|error| Some(format!("{error:#}")));
    let (longest, events) = (began.elapsed(), counters(&fs::read_to_string(&log).unwrap_or_default()));
    let _ = fs::remove_file(&log);
    let problems = Vec::from_iter(problem.map(|problem| format!("{}: {problem}", program.display())));
    Tally { runs: 1, events, longest, problems, ..Tally::default() }
}

/// The counters in a log, over all processes: lines such as `atomfix: 12: lock0 first: join 1`.
#[must_use]
pub fn counters(log: &str) -> BTreeMap<String, u64> {
    let mut counters = BTreeMap::new();
    for line in log.lines() {
        let words: Vec<&str> = line.split(' ').collect();
        if let [_, _, lock, .., cause, count] = words[..]
            && lock.starts_with("lock")
            && words[3] != "at"
            && let Ok(count) = count.parse::<u64>()
        {
            *counters.entry(cause.to_owned()).or_default() += count;
        }
    }
    counters
}

#[cfg(test)]
mod tests {
    use super::counters;

    #[test]
    fn counters_of_all_processes_are_added_and_places_are_not_counted() {
        let log =
            "atomfix: 7: 2 locks, 3 events\natomfix: 7: lock0 a b: join 2\natomfix: 8: lock1 c: join 1\natomfix: 8: lock1 at l3: join 1\n";
        assert_eq!(counters(log).into_iter().collect::<Vec<_>>(), [("join".to_owned(), 3)]);
    }
}
