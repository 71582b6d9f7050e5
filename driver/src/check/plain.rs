//! A second opinion on a program that fails in every schedule: runs of the program itself, on real threads.

use std::time::Duration;

use explorer::expectations::{ENV_MUST_NOT_PRINT, ENV_MUST_PRINT, ENV_SAME_FILES, ENV_SAME_OUTPUT, ENV_TAP};
use explorer::protocol::found::FoundFailure;
use explorer::protocol::habits::{Feature, Habits, Request};
use explorer::protocol::setup::{End, Setup};
use explorer::runner::watch::Explored;
use model::report::FailureKind::{BadFree, DataRace, DoubleFree, Misuse, StepLimit, UseAfterFree};

use super::exploration::{endless_after, has_ended, without_preemption};
use super::runner::Runner;
use crate::base::error::Failure;
use crate::base::plain_run::PlainRun;

const RUNS: u32 = 3;

/// What is said if they pass.
pub(crate) const SUSPECT: &str = "every explored schedule fails, but plain runs of the program pass: atomfix's model of threads, time or \
                                  the system may be at fault";

/// How plain runs end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Plain {
    Pass,
    Fail,
    /// One did not end in time or did not start, or its exit status does not tell.
    Unknown,
}

/// Whether no schedule is known to pass, and plain runs would show the failures.
pub(crate) fn always_fails(runner: &Runner<'_>, explored: &Explored) -> bool {
    let (failures, counts) = (&explored.found.failures, explored.counts);
    // A search that stops at its first failure says little, unless random schedules failed too.
    let is_telling = (runner.setup.end == End::Strategy && !explored.timed_out && counts.schedules > 1)
        || explored.threads == 1
        || failures.iter().all(|found| found.critical == Some(0));
    is_telling && never_passes(explored)
}

/// The same, of the schedules that were explored, however few.
pub(super) fn never_passes(Explored { counts, found, .. }: &Explored) -> bool {
    counts.failed > 0 && counts.failed == counts.schedules && found.failures.iter().all(would_show)
}

/// Whether a plain run fails in which this happens.
pub(crate) fn would_show(found: &FoundFailure) -> bool {
    !matches!(found.kind, BadFree | DataRace | DoubleFree | Misuse | StepLimit | UseAfterFree)
}

/// Whether the test passes in the schedule without preemption. No sampler tries it in a long test: they all go on as a random walk.
pub(crate) fn passes_without_preemption(runner: &Runner<'_>, fair: &Explored) -> Result<bool, Failure> {
    let search = |habits: Habits| {
        let setup = without_preemption(habits, endless_after(fair.steps / fair.counts.schedules.max(1)));
        runner.search(&Setup { threads: fair.threads, ..setup.with(Request::StopsAtOnce) })
    };
    let (habits, mut run) = (runner.setup.habits(), search(runner.setup.habits())?);
    // It has gone far past the failure. A stress test comes to its end only with fewer steps.
    if run.counts.cut > 0 && !run.has_hung() && !habits.has(Habits::SAMPLED_STEPS) && !habits.has(Feature::C11) {
        run = search(habits.with(Habits::SAMPLED_STEPS))?;
    }
    Ok(has_ended(&run) && run.found.failures.is_empty())
}

/// Runs the program a few times, each for at most `limit`.
pub(crate) fn runs(runner: &Runner<'_>, limit: Duration) -> Plain {
    (0..RUNS).map(|_| run(runner, limit)).find(|&ended| ended != Plain::Pass).unwrap_or(Plain::Pass)
}

/// Whether two runs in a row fail. One may be due to the machine's load.
pub(crate) fn fail_twice(runner: &Runner<'_>, limit: Duration) -> bool {
    (0..2).all(|_| run(runner, limit) == Plain::Fail)
}

fn run(runner: &Runner<'_>, limit: Duration) -> Plain {
    let surroundings = &runner.surroundings;
    let is_set = |wanted: &str| surroundings.variables.iter().any(|(name, _)| name == wanted);
    let status = PlainRun::new(runner.subject.name(runner.gated.build), runner.arguments, surroundings)
        .status(limit.min(runner.left()), runner.limits.stop);
    // Only the gate judges a test by its output.
    match status.filter(|_| !is_set(ENV_MUST_PRINT)) {
        Some(status) if !status.success() => Plain::Fail,
        Some(_) if ![ENV_MUST_NOT_PRINT, ENV_TAP, ENV_SAME_OUTPUT, ENV_SAME_FILES].into_iter().any(is_set) => Plain::Pass,
        _ => Plain::Unknown,
    }
}
