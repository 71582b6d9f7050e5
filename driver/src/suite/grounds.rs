//! The only place that makes a `PASS` or a `SKIP`. Each needs a run that came to its end and was judged, or a reason not to run at all.
//!
//! `docs/internals/suites.md` has the table. These functions are pure.

use explorer::protocol::habits::Feature;
use explorer::protocol::notes::Sign;
use explorer::protocol::page::Note;
use explorer::runner::watch::Explored;
use model::report::FailureKind;

use super::discovery::{Case, Ran};
use super::outcome::{Outcome, Status};
use crate::base::wording::unknown_runtime;
use crate::check::exploration::{has_ended, has_unexplored_tasks};
use crate::check::{CheckedBuild, Verdict};
use crate::overlap::Counts;

/// A test that is not to be run, or that atomfix has no part in.
pub(super) fn not_run(case: &Case, why: &str) -> Outcome {
    Outcome::new(case, Status::Skipped, why)
}

/// A first run that ends the test: it says that it skips itself, or it passes with neither threads nor child processes.
pub(super) fn of_first_run(case: &Case, run: &Explored) -> Option<(Status, String)> {
    let failure = run.found.failures.iter().find(|found| found.kind != FailureKind::DataRace);
    let is_alone = run.threads <= 1 && !run.has(Feature::Tasks) && !run.shows(Note::EarlyThread);
    let why = match failure {
        _ if run.shows(Sign::Skips) || failure.is_some_and(|found| case.is_skipped_by(found)) => "it skips itself".to_owned(),
        _ if !is_alone || failure.is_some() || !has_ended(run) => return None,
        _ if has_unexplored_tasks(run) => unknown_runtime(),
        _ if run.shows(Note::Forks) => return None,
        _ => "no threads".to_owned(),
    };
    Some((Status::Skipped, why))
}

/// A search in which no failure was found.
pub(super) fn of_search(checked: &CheckedBuild) -> Status {
    match checked.verdict() {
        Verdict::Complete | Verdict::Incomplete => Status::Passed,
        Verdict::Failed | Verdict::Hung | Verdict::NoResult => Status::Inconclusive,
    }
}

/// The overlapped calls of a test, without their witnesses.
pub(super) fn of_overlaps(counts: &Counts) -> Status {
    match () {
        () if counts.failed > 0 => Status::Inconclusive,
        () if counts.clean > 0 && counts.undecided <= counts.pairs => Status::Passed,
        () if counts.undecided + counts.cut > 0 => Status::Inconclusive,
        () => Status::Skipped,
    }
}

/// What the run under ThreadSanitizer makes of a result, apart from its races. `seeks_races` if those fail a test.
pub(super) fn after_sanitizer(outcome: Outcome, ran: Ran, has_threads: bool, seeks_races: bool) -> Outcome {
    let (status, summary) = match ran {
        _ if outcome.awaits_children && has_threads => {
            (Status::Inconclusive, "its threads are in a child process, which is not explored".into())
        }
        Ran::Passed if outcome.awaits_children => (Status::Skipped, "no threads; its child processes are not explored".into()),
        Ran::Failed if outcome.status == Status::Passed => (Status::Inconclusive, outcome.summary),
        Ran::Unknown if outcome.status == Status::Passed && seeks_races => (Status::Inconclusive, outcome.summary),
        _ => return outcome,
    };
    Outcome { status, summary, ..outcome }
}
