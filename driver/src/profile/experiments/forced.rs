//! The experiments that end profiling: the controlled scheduler forces interleavings, and what makes the test fail becomes a repair.
//!
//! So whether a bug gets a repair, which stays on under load, does not depend on which interleavings the profiled runs happened to hit.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use explorer::protocol::setup::End;
use explorer::runner::surroundings::Surroundings;
use model::observation::Observations;
use model::report::Build;
use profiler::run::Statuses;

use super::coincidences;
use crate::base::error::Failure;
use crate::base::event::{Observer, without_warnings};
use crate::base::input::scratch;
use crate::build::gated::Subject;
use crate::check::exploration::{fails, has_ended};
use crate::check::isolation;
use crate::infer;
use crate::profile::options::{LEAST_RUNS, LONGEST_ROUND, Options};
use crate::profile::runs::run_plain;
use crate::profile::stage::Profiled;
use crate::project::constraints::Justified;
use crate::repair::blame::blame_unfinished;
use crate::repair::forcing::Forcing;
use crate::repair::parts::parts_without_statistics;
use crate::repair::progress::State;
use crate::repair::rounds::Rounds;
use crate::repair::search::{Goal, Problem, Search};
use crate::repair::searches::Conditions;

/// For each profiled run: the work of one exploration, at the prices of [`Rounds`], and its share of the time.
const WORK_PER_RUN: Duration = Duration::from_millis(50);
const TIME_PER_RUN: Duration = Duration::from_millis(200);
/// The search for repairs may take so many times the time to explore.
const REPAIR_ROUNDS: u32 = 4;

/// The result of [`experiment`].
#[derive(Clone, Debug, Default)]
pub struct Experiments {
    /// The schedules of the original that were explored.
    pub schedules: u64,
    /// Whether one of them failed.
    pub failed: bool,
    /// The constraints that were stored.
    pub added: Vec<Justified>,
    /// Those that were stored after the time had run out. They exclude the schedule of their failure.
    pub unverified: Vec<Justified>,
    /// The failures that no repair excludes.
    pub left: Vec<String>,
    /// The schedules that were explored with the repairs, unless that was all of them.
    pub sampled: Option<u64>,
    /// The pairs that a failure could have made repairs.
    pub pairs: usize,
    /// Those that are no repairs, and that no directed execution interleaved. None if a search was complete.
    pub unreached: usize,
    /// Whether a time limit ended a search, so that another run may give other repairs.
    pub timed_out: bool,
}

/// Explores the profiled test, and stores a constraint for each failure that one excludes.
///
/// `None` where that cannot work: a command runs the program (see [`Options::forces`]), there were fewer than three runs, or it had no threads.
/// `stop` is polled; `true` ends the experiments and keeps what they have shown.
pub fn experiment(
    options: &Options,
    profiled: &Profiled,
    stop: fn() -> bool,
    observer: Observer<'_>,
) -> Result<Option<Experiments>, Failure> {
    let tally = &profiled.tally;
    let runs = tally.runs();
    let is_direct = !options.swap && !options.tree && !options.paper && options.duration.is_none();
    // Threads that share nothing but locks may still deadlock.
    let has_threads = tally.has_threads();
    if !is_direct || runs < LEAST_RUNS || (tally.conflicting.is_empty() && !has_threads) || profiled.stored.is_err() || stop() {
        return Ok(None);
    }
    // Profiling has given the warnings about these files.
    let observer = &without_warnings(observer);
    let subject = Subject::open_any(&options.program, &options.arguments, observer)?;
    if subject.own().is_library() || subject.own().capture.record.hardened.is_some() {
        return Ok(None);
    }
    let run = tally.baseline.map_or(Duration::ZERO, |baseline| Duration::from_nanos(baseline.wall_ns));
    let share = (run.max(TIME_PER_RUN) * runs).min(LONGEST_ROUND);
    subject.gated(Build::Original, observer)?;
    let deadline = Instant::now() + options.explore.unwrap_or(LONGEST_ROUND).saturating_mul(REPAIR_ROUNDS);
    let rounds = &Rounds::of((WORK_PER_RUN * runs).min(LONGEST_ROUND), share, deadline, observer);
    let surroundings = Surroundings::default();
    let conditions = rounds.conditions(&options.arguments, &surroundings, share, stop);
    let done = explore(options, subject, &tally.observations, conditions);
    let done = done.map(|done| Experiments { timed_out: rounds.has_timed_out(), ..done });
    // Without a sandbox, an abandoned execution leaves the files that the program writes incomplete. One plain run writes them again.
    let plain = |folder: tempfile::TempDir| run_plain(options, Statuses::Judged, folder.path());
    let last = if stop() || sandbox::is_on() { Ok(()) } else { scratch().and_then(plain).map(drop) };
    done.and_then(|done| last.map(|()| Some(done)))
}

/// Explores the original for one round and forces each pair, and searches for repairs if it fails.
fn explore(options: &Options, subject: Subject, runs: &Observations, conditions: Conditions<'_>) -> Result<Experiments, Failure> {
    let (original, rounds) = (conditions.runner(subject, Build::Original)?, conditions.rounds);
    rounds.measure(&original)?;
    let (searched, found) = original.observe(|original| rounds.search(original, End::FirstFailure, rounds.round()));
    let searched = searched?;
    isolation::refuse_needy(&original, &searched, found)?;
    let parts = parts_without_statistics(&original.subject, &infer::Options::new(&options.program), conditions.observer)?;
    let forcing = Forcing::of(parts.iter().flat_map(|part| part.inputs.suspects()).collect());
    let is_too_long = !has_ended(&searched);
    let mut before = forcing.after(rounds, &original, End::FirstFailure, searched)?;
    if is_too_long && !fails(&before) && !original.is_stopped() {
        rounds.samples_steps.set(true);
        before = Some(rounds.search(&original, End::FirstFailure, rounds.round())?).filter(has_ended).unwrap_or(before);
    }
    let (failed, pairs) = (fails(&before), forcing.pairs.len());
    let mut done = Experiments { schedules: before.counts.schedules, failed, pairs, ..Experiments::default() };
    if !failed {
        done.unreached = if before.is_exhaustive() { 0 } else { forcing.unreached().len() };
        return Ok(done);
    }

    let (goal, output) = (Goal::Atomicity, &*options.program);
    let mut search = Search::new(Problem { goal, parts: &parts, original: &original, conditions, before: (&before, &[]), output });
    search.forcing = forcing;
    let State { added, build: best } = search.repair_and_store()?;
    done.added = added.into_iter().map(|added| added.entry.into()).collect();
    done.sampled = (!best.explored.is_exhaustive()).then_some(best.explored.counts.schedules);
    done.left = best.failures().map(|found| search.title(found)).collect();
    done.unverified = blame_unfinished(&search, &mut done.left)?.into_iter().map(Into::into).collect();
    let repaired: BTreeSet<_> = parts.iter().zip(&best.decisions).flat_map(|(part, decision)| part.repaired(&decision.plan)).collect();
    if !best.explored.is_exhaustive() {
        done.unreached = search.forcing.unreached().iter().filter(|pair| !repaired.contains(*pair)).count();
    } else if best.failures().next().is_none() {
        parts.iter().try_for_each(|part| coincidences::forget(&part.project, runs, &repaired))?;
    }
    Ok(done)
}
