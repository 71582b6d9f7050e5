//! Checks whether a failure may be a false positive, caused by operating system behavior that the gate does not model.

use explorer::protocol::found::FoundFailure;
use explorer::protocol::habits::Feature;
use explorer::protocol::notes::Sign;
use explorer::protocol::page::Note;
use explorer::runner::watch::Explored;
use model::report::FailureKind;

use super::judge::{Evidence, Replay, is_deadlock, is_fatal};
use super::timing;
use crate::base::error::Failure;
use crate::check::plain::would_show;
use crate::check::runner::Runner;

/// The evidence on a failure, with what its search has noted.
pub(crate) fn added_to(evidence: Evidence, explored: &Explored, found: &FoundFailure) -> Evidence {
    let lacks_signal = explored.shows(Sign::LacksSignal) && timing::is_timed(explored, found);
    // A watchdog turns a hang into a failed check.
    let may_hang =
        is_deadlock(found.kind) || (!is_fatal(found.kind) && explored.shows(Note::OtherFutexes) && timing::is_timed(explored, found));
    Evidence { lacks_signal, lacks_wake_up: unmodeled_wake_up(explored, found.kind).filter(|_| may_hang), ..evidence }
}

/// Whether a failure comes only where the time stamps of files do not follow virtual time.
pub(crate) fn needs_real_file_times(runner: &Runner<'_>, explored: &Explored) -> Result<bool, Failure> {
    let may = explored.shows(Sign::ReadsFileTimes) && !explored.has(Feature::VirtualFileTimes);
    let Some(found) = explored.found.failures.iter().find(|found| may && would_show(found)) else { return Ok(false) };
    let replay = |more| timing::replay(runner, explored, found, explored.habits().with(more));
    Ok(replay(Some(Feature::VirtualFileTimes))? == Replay::Differs && replay(None)? == Replay::Fails)
}

fn unmodeled_wake_up(explored: &Explored, kind: FailureKind) -> Option<&'static str> {
    let has = |note: Note| explored.shows(note);
    match kind {
        // Other waits are cancellation points.
        FailureKind::DeadlockLock if has(Note::Cancels) => Some("asynchronous cancellation"),
        FailureKind::DeadlockLock | FailureKind::DeadlockJoin => None,
        _ if has(Note::EarlyThread) => Some("threads that start before main"),
        _ if has(Note::RawThreads) => Some("threads that raw system calls create"),
        _ if has(Note::OtherFutexes) => Some("futex operations other than wait and wake"),
        _ if has(Note::SharedObjects) && has(Note::Forks) => Some("condition variables and semaphores that a child process shares"),
        _ => None,
    }
}
