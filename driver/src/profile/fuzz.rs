//! AssetFuzzer on real threads: observes a command, predicts harmful interleavings, and reruns it while pausing threads to force each one.
//!
//! Forced runs that pass are not stored, since a test may overlook the harm of an interleaving. Those that fail implicate their pairs.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use model::prediction::trap::Trap;
use predictor::traps;
use profiler::perturb::Seed;
use profiler::run::Ending;

use super::options::{Fuzzing, Options};
use super::runs::{Purpose, Task, run_steered};
use super::tally::Tally;
use crate::base::error::Failure;
use crate::base::event::Event;

/// A directed run counts as hung after this time and twenty times that of the observation.
const PATIENCE: Duration = Duration::from_secs(60);

/// What came of the directed runs.
#[derive(Debug, Default)]
pub struct Fuzzed {
    /// The predicted interleavings.
    pub candidates: usize,
    /// How many of them were not tried.
    pub left: usize,
    /// Those that the recorder saw happen.
    pub created: BTreeSet<Trap>,
    /// Each run that failed, with the traps that were seen to spring in it, or else all that were set.
    pub failures: Vec<(Ending, Vec<Trap>)>,
}

/// Adds directed runs to the observing ones, which began at `started`.
pub(super) fn run_all(task: &Task<'_>, limits: Fuzzing, started: Instant, tally: &mut Tally) -> Result<Fuzzed, Failure> {
    let mut candidates = traps::candidates(&tally.observations);
    let mut fuzzed = Fuzzed { candidates: candidates.len(), ..Fuzzed::default() };
    let options = Options { timeout: Some(PATIENCE + 20 * started.elapsed()), ..task.options.clone() };
    let task = Task { options: &options, preload: task.preload, purpose: Purpose::Experiment, ..*task };
    for _ in 0..limits.runs.unwrap_or(u64::MAX) {
        let is_late = limits.time.is_some_and(|time| started.elapsed() >= time) || options.interrupt.requested();
        if is_late || candidates.is_empty() || (limits.until_failure && !tally.failed.is_empty()) {
            break;
        }
        let (passed, failed) = (tally.passed, tally.failed.values().sum());
        (task.observer)(Event::Profiling { runs: passed + failed + 1, passed, failed });
        let batch = traps::take_batch(&mut candidates);
        let (ending, observations) = run_steered(&task, Seed(0), &batch.iter().map(|trap| format!(":trap={trap}")).collect::<String>())?;
        let seen = traps::observed(&observations);
        let sprung: Vec<Trap> = batch.iter().copied().filter(|trap| seen.contains(trap)).collect();
        fuzzed.created.extend(&sprung);
        tally.count(ending, Vec::new());
        if ending != Ending::Passed {
            fuzzed.failures.push((ending, if sprung.is_empty() { batch } else { sprung }));
            tally.observations.merge(observations);
        }
    }
    Ok(Fuzzed { left: candidates.len(), ..fuzzed })
}
