//! The strategies that look for access patterns: observe an execution, try its best candidates, and observe another.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::SiteKey;
use model::prediction::direction::{Adherence, Aim, Bias, Direction};
use model::report::{Build, Coverage};
use model::trace::mix;
use predictor::candidates::{Candidate, Code, Pattern, Scope, analyze};
use predictor::execution::Execution;
use predictor::{fuzzer, penelope};

use super::launcher::Run;
use super::options::{Division, Method, Prediction};
use super::runs::Runs;
use super::traces;
use crate::base::error::Failure;
use crate::base::wording::counted;

/// The time slices of successive observations, in steps. The first is not preempted, and so is the likeliest to pass.
const SLICES: [u32; 10] = [0, 64, 2, 1024, 8, 1, 256, 4, 16, 1];
/// Each candidate is tried twice: the interleaved thread goes on at once, or last.
pub(super) const ATTEMPTS: usize = 2;
/// So many candidates of the first observation are tried before the second is made. The number grows with each.
const FIRST_ROUND: usize = 32;
/// The executions of a strategy that samples, unless a limit is given.
const SAMPLES: u64 = 100;

struct Search<'a, 'b> {
    runs: &'a mut Runs<'b>,
    options: &'a Prediction,
    code: &'a Code,
    division: Division,
    /// By the key of a candidate.
    attempts: BTreeMap<u64, usize>,
    directed: u64,
    followed: u64,
    /// Directed runs that failed before they got to their aim.
    failed_early: u64,
    /// The frontiers of the pairs whose interleaving led to a failure.
    implicated: BTreeSet<[SiteKey; 2]>,
}

pub(super) fn search(runs: &mut Runs<'_>, options: &Prediction, code: &Code, division: Division) -> Result<(), Failure> {
    let (attempts, implicated) = Default::default();
    let mut search = Search { runs, options, code, division, attempts, directed: 0, followed: 0, failed_early: 0, implicated };
    let ended = search.rounds();
    let Search { attempts, directed, followed, failed_early, implicated, .. } = search;
    let early = if failed_early > 0 { format!(", {failed_early} failed before that") } else { String::new() };
    let (tried, all) = (attempts.values().filter(|attempts| **attempts > 0).count(), counted(attempts.len(), "prediction"));
    let shard = if division.shard.of > 1 { format!(" in shard {}", division.shard.index) } else { String::new() };
    runs.remark(format!(
        "tried {tried} of {all}; {followed} of {}{shard} reached their interleaving{early}",
        counted(directed, "directed run")
    ));
    if !implicated.is_empty() && runs.runner.gated.build == Build::Original {
        runs.remark(format!("the failures implicate {}; `harden` protects those first", counted(implicated.len(), "pair")));
        runs.runner.subject.project.implicate(implicated)?;
    }
    ended
}

impl Search<'_, '_> {
    /// Ends when an observation of each kind has brought nothing new.
    fn rounds(&mut self) -> Result<(), Failure> {
        if let Some(path) = &self.options.trace {
            let saved = traces::load(path, self.runs.launcher.subject)?;
            let Some(execution) = self.runs.repeat(&saved)? else { return Ok(()) };
            return self.try_best(&execution, usize::MAX).map(drop);
        }
        let (mut round, mut fruitless) = (0, 0);
        while fruitless < SLICES.len()
            && let Some(execution) = self.observe(round)?
        {
            round += 1;
            fruitless = if self.try_best(&execution, FIRST_ROUND * round)? == 0 { fruitless + 1 } else { 0 };
        }
        Ok(())
    }

    fn observe(&mut self, round: usize) -> Result<Option<Execution>, Failure> {
        let run = observe(self.runs, round)?.filter(|run| run.execution.is_some());
        match (self.options.save_trace.as_ref().filter(|_| round == 0), &run) {
            (Some(path), Some(run)) => traces::save(&run.file, path)?,
            (Some(path), None) => {
                self.runs
                    .remark(format!("{} was not written: the search ended before its second schedule, which is traced", path.display()));
            }
            (None, _) => {}
        }
        Ok(run.and_then(|run| run.execution))
    }

    /// Tries at most so many candidates of an execution. Returns how many were due, in all shards.
    fn try_best(&mut self, execution: &Execution, most: usize) -> Result<usize, Failure> {
        let scope = match self.options.method {
            Method::Penelope => Scope::OneVariable,
            Method::AssetFuzzer => Scope::AtomicSets,
            Method::RaceFuzzer => Scope::Races,
            _ => Scope::All,
        };
        let candidates = analyze(execution, self.code, scope).candidates;
        let mut due = Vec::new();
        for (rank, candidate) in (1..).zip(&candidates) {
            // A second attempt waits for the first attempts of three times as many candidates.
            due.extend(
                (*self.attempts.entry(candidate.key).or_default()..ATTEMPTS).map(|attempt| (rank * (1 + 2 * attempt), attempt, candidate)),
            );
        }
        due.sort_by_key(|&(turn, ..)| turn);
        due.truncate(most.saturating_mul(ATTEMPTS));
        let Division { shard, workers } = self.division;
        for batch in due.chunks(workers * shard.of as usize) {
            if self.runs.is_over() {
                break;
            }
            self.attempts.extend(batch.iter().map(|&(_, attempt, candidate)| (candidate.key, attempt + 1)));
            let own = batch.iter().filter(|(.., candidate)| (candidate.key >> 32) % u64::from(shard.of) + 1 == u64::from(shard.index));
            let (tried, directions): (Vec<&Candidate>, _) = own
                .filter_map(|&(_, attempt, candidate)| {
                    Some((candidate, direction(self.runs, self.options.method, execution, candidate, attempt)?))
                })
                .unzip();
            for (candidate, run) in tried.into_iter().zip(self.runs.launcher.launch_all(directions)?) {
                self.count(run, candidate.frontier(execution))?;
            }
        }
        Ok(due.len())
    }

    fn count(&mut self, mut run: Run, frontier: Option<[SiteKey; 2]>) -> Result<(), Failure> {
        // Of a batch, only what one process would have run counts.
        if self.runs.is_over() && !self.runs.is_out_of_time() {
            return Ok(());
        }
        let is_new = self.runs.count(&mut run)?;
        let (is_followed, has_failed) = (run.adherence == Adherence::Followed, run.explored.counts.failed > 0);
        self.directed += 1;
        self.followed += u64::from(is_followed);
        self.failed_early += u64::from(has_failed && !is_followed);
        // Only the best candidate for a failure is blamed: later ones may merely pass through the same interleaving.
        self.implicated.extend(frontier.filter(|_| is_new && is_followed && run.direction.aim != Aim::Race));
        Ok(())
    }
}

/// Traces the execution of a round. A trace has only the accesses to memory that is known to be shared, so the first is made twice.
pub(super) fn observe(runs: &mut Runs<'_>, round: usize) -> Result<Option<Run>, Failure> {
    let seed = mix(runs.runner.setup.strategy.seed, round as u64);
    let direction = Direction { slice: SLICES[round % SLICES.len()], seed, ..Direction::default() };
    if round == 0 && runs.longest == 0 && !runs.is_over() {
        runs.observe(direction.clone())?;
    }
    if runs.is_over() { Ok(None) } else { runs.observe(Direction { traced: true, ..direction }).map(Some) }
}

/// How to bring a candidate about, in one of its attempts.
pub(super) fn direction(
    runs: &Runs<'_>,
    method: Method,
    execution: &Execution,
    candidate: &Candidate,
    attempt: usize,
) -> Option<Direction> {
    let mut direction = fuzzer::direction(execution, candidate);
    let victim = candidate.victim(execution);
    let is_planned = match method {
        Method::Penelope => true,
        Method::Mixed => attempt == 0 && candidate.events.len() == 3,
        _ => false,
    };
    if is_planned {
        direction = Direction { legs: penelope::plan(execution, candidate)?, ..Direction::default() };
    } else if attempt > 0 && candidate.pattern == Pattern::Race {
        direction.targets.reverse();
    } else if attempt > 0 && method == Method::Mixed {
        direction.targets.truncate(2);
    }
    Some(Direction {
        bias: if attempt == 0 { Bias::Resume(victim) } else { Bias::Delay(victim) },
        seed: mix(runs.runner.setup.strategy.seed, candidate.key ^ attempt as u64),
        patience: runs.patience(),
        ..direction
    })
}

/// The baselines without a first phase: random schedules that are only monitored, or in which AtomFuzzer pauses threads.
pub(super) fn sample(runs: &mut Runs<'_>, method: Method, code: &Code, division: Division) -> Result<(), Failure> {
    let is_limited = runs.runner.setup.strategy.executions.is_some() || runs.runner.limits.whole.is_some();
    let (mut violating, mut distinct, traced) = (0_u64, BTreeMap::new(), method == Method::Passive);
    let aim = if traced { Aim::None } else { Aim::Reacquisition };
    while !runs.is_over() && (is_limited || runs.sum.executions < SAMPLES) {
        let seed = [runs.sum.executions, division.shard.index.into()].into_iter().fold(runs.runner.setup.strategy.seed, mix);
        let run = runs.observe(Direction { aim, slice: 1, seed, patience: runs.patience(), traced, ..Direction::default() })?;
        let Some(execution) = run.execution else { break };
        let observed = analyze(&execution, code, Scope::AtomicSets).observed;
        violating += u64::from(if traced { !observed.is_empty() } else { run.adherence == Adherence::Followed });
        distinct.extend(observed);
    }
    let schedules = runs.sum.counts.schedules;
    let distinct = if traced { format!(" ({} distinct)", distinct.len()) } else { String::new() };
    runs.remark(format!("{violating} of {} had an atomicity violation{distinct}, which may be harmless", counted(schedules, "run")));
    runs.sum.found.coverage = Some(Coverage::Sampled(schedules));
    Ok(())
}
