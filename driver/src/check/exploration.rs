//! Interprets the result of a search, and builds the engine settings that replay its schedules. Nothing here runs the engine.

use std::os::unix::process::ExitStatusExt;

use explorer::protocol::detail::Disposal;
use explorer::protocol::found::{FoundFailure, TakenStep, Unable};
use explorer::protocol::habits::{Feature, Habits};
use explorer::protocol::machine::Pace;
use explorer::protocol::message::Message;
use explorer::protocol::notes::Sign;
use explorer::protocol::page::Note;
use explorer::protocol::setup::{Driver, Setup};
use explorer::runner::watch::{Ending, Explored};
use explorer::select::config::Name;
use model::event::EventKind;
use model::report::FailureKind;
use model::schedule::ScheduleStep;
use rustix::process::{Resource, getrlimit};

use crate::base::error::Failure;
use crate::build::sources::Sources;

pub(crate) fn cannot_run(name: &str, error: &std::io::Error) -> Failure {
    Failure::usage(format!("{name}: cannot be run: {error}"), "check that it is a program for this machine")
}

/// The setup that takes these steps again.
pub(crate) fn replaying(steps: Vec<TakenStep>, failure: Option<FailureKind>, habits: Habits) -> Setup {
    // Of a wait with a time limit, it is chosen whether it ends by that or without a cause.
    let is_for_nothing = |step: &TakenStep| {
        step.kind == EventKind::WaitSpurious { by: None }.code()
            || step.kind == EventKind::WaitTimeout { by: None }.code() && !step.picks.is_empty()
    };
    let spurious = steps.iter().any(is_for_nothing);
    let is = |kind| failure == Some(kind);
    let races = is(FailureKind::DataRace);
    // What follows the schedule's last step is bounded too; one that was cut goes no further.
    let limit = steps.len() as u64 + if is(FailureKind::StepLimit) { 0 } else { 20_000 };
    let threads = steps.iter().map(|step| u64::from(step.thread.0) + 1).max().unwrap_or(0);
    Setup { races, spurious, threads, replay: Some(steps), ..Setup::new(Name::DepthFirst, 0, habits).cut_at(limit).unsimplified() }
}

/// The simplest schedule of a failure.
pub(crate) fn steps(found: &FoundFailure) -> &[TakenStep] {
    found.minimized.as_ref().unwrap_or(&found.steps)
}

/// Whether that schedule misses a store.
pub(crate) fn misses_store(found: &FoundFailure) -> bool {
    steps(found).iter().any(|step| step.kind.access().is_some() && step.picks.first().is_some_and(|&pick| pick != 0))
}

/// The setup that leads to a failure again.
pub(crate) fn replay_of(found: &FoundFailure, habits: Habits) -> Setup {
    replaying(steps(found).to_vec(), Some(found.kind), habits)
}

/// Ends that are nobody's failure but the input's, or ours, are errors.
pub(crate) fn judge(name: &str, explored: Explored) -> Result<Explored, Failure> {
    match &explored.ending {
        Ending::Ended => Ok(explored),
        Ending::Stuck if !explored.found.failures.is_empty() || explored.timed_out => Ok(explored),
        // An earlier execution that hit a limit does not explain it, and the others would count as a pass.
        Ending::Died(_) if fails(&explored) || explored.has_hung() || explored.timed_out => Ok(explored),
        // A later execution of a program that crashes may overwrite the engine's memory.
        Ending::Broken(_) | Ending::Unable(_) if fails(&explored) => Ok(explored),
        Ending::NeverBegan(_) | Ending::Died(_) | Ending::Broken(_) if let Some(bytes) = getrlimit(Resource::As).current => {
            let what = format!("{name}: exploration failed under an address space limit of {} MiB (`ulimit -v`)", bytes >> 20);
            Err(Failure::usage(what, "lift it with `ulimit -v unlimited`: `check` reserves up to terabytes, but touches little of them"))
        }
        Ending::NeverBegan(status) => {
            let what = format!("{name}: it ended before main, with {status}");
            Err(Failure::usage(what, "check that it runs by itself; a statically linked program cannot be explored"))
        }
        Ending::Stuck => {
            let what = format!("{name}: an execution took no step within `--step-timeout` and could not be stopped");
            Err(Failure::usage(what, "explore it with `--driver fork`, which ends such an execution, or with a longer `--step-timeout`"))
        }
        Ending::Died(status) if status.signal() == Some(libc::SIGKILL) => {
            let what = format!("{name}: its process was killed, as the system does when memory runs out");
            Err(Failure::usage(what, "check its memory use; a shorter `--step-timeout` ends a runaway execution sooner"))
        }
        Ending::Died(status) => Err(Failure::internal(format!("{name}: the engine died with {status}"))),
        Ending::Unable(Unable { why, help }) => Err(Failure::usage(format!("{name}: {why}"), help)),
        Ending::Broken(message) => Err(Failure::internal(format!("{name}: the engine failed: {message}"))),
    }
}

/// The most steps of an execution that the portfolio measures.
pub(crate) const MOST_STEPS: u64 = 400_000;

/// The steps after which an execution counts as endless, if a fair one has ended after these.
pub(crate) fn endless_after(steps: u64) -> u64 {
    const TIMES: u64 = 20;
    MOST_STEPS.max(steps.saturating_mul(TIMES))
}

/// The setup in which each thread runs until it waits, on an idle machine. That may starve a thread for ever.
pub(crate) fn without_preemption(habits: Habits, steps: u64) -> Setup {
    replaying(Vec::new(), None, habits.at(Pace::Idle)).cut_at(steps)
}

/// Whether some execution came to its end.
pub(crate) fn has_ended(explored: &Explored) -> bool {
    explored.counts.schedules > cut(explored)
}

/// Whether something went wrong in an execution. To run out of steps, time or threads shows nothing.
pub(crate) fn is_failure(found: &FoundFailure) -> bool {
    found.kind != FailureKind::StepLimit
}

/// Whether that is so in any execution.
pub(crate) fn fails(explored: &Explored) -> bool {
    explored.found.failures.iter().any(is_failure)
}

/// A search without its executions that hit a limit, unless they are its result: it has hung, or no execution has ended.
pub(crate) fn without_cuts(mut explored: Explored) -> Explored {
    if fails(&explored) || (has_ended(&explored) && !explored.has_hung()) {
        explored.found.failures.retain(is_failure);
    }
    explored
}

/// A search once for each of its failures, with only that one.
pub(crate) fn each_failure(mut explored: Explored) -> impl Iterator<Item = Explored> {
    std::mem::take(&mut explored.found.failures).into_iter().map(move |found| {
        let mut one = explored.clone();
        one.found.failures.push(found);
        one
    })
}

/// Whether a thread has slept, timed out or polled a clock beside another.
pub(crate) fn has_timers(explored: &Explored) -> bool {
    explored.shows(Sign::Timers) || explored.shows(Note::LateTime)
}

/// Whether the program runs async code, but only its threads are explored.
pub(crate) fn has_unexplored_tasks(explored: &Explored) -> bool {
    explored.shows(Sign::OtherTasks) && !explored.has(Feature::Tasks)
}

/// How many schedules hit a limit.
pub(crate) fn cut(explored: &Explored) -> u64 {
    let limited = explored.found.failures.iter().filter(|found| !is_failure(found)).map(|found| found.count);
    // Joined searches may have dropped those schedules. The limit on threads counts among the failed ones.
    let unlisted = if fails(explored) { 0 } else { explored.counts.failed };
    (explored.counts.cut + unlisted).max(limited.sum()).min(explored.counts.schedules)
}

/// Where a failure is, in the source.
pub(crate) fn location(found: &FoundFailure, sources: &Sources<'_>) -> String {
    let position = || found.site.and_then(|site| sources.position(site)).map(str::to_owned);
    found.location.clone().or_else(position).unwrap_or_else(|| "?".to_owned())
}

/// What ended the life of the object that a failure uses.
pub(super) fn disposal(found: &FoundFailure) -> Option<Disposal> {
    found.details.iter().find_map(|message| if let Message::Disposal(disposal) = message { Some(*disposal) } else { None })
}

/// The remark on the driver that the result comes from.
fn last_driver(explored: &Explored) -> Option<&Message> {
    explored.found.remarks.iter().rfind(|remark| matches!(remark, Message::Driver { .. }))
}

/// The same in words.
pub(super) fn driver_note(explored: &Explored) -> Option<String> {
    last_driver(explored)?.sentence()
}

/// Whether the last executions were started from a snapshot.
pub(crate) fn is_restored(explored: &Explored) -> bool {
    matches!(last_driver(explored), Some(Message::Driver { driver: Driver::Restore, .. }))
}

/// A step's accesses are named by their number among the accesses of their thread.
pub(crate) fn to_schedule(step: &TakenStep) -> ScheduleStep {
    ScheduleStep {
        thread: step.thread,
        kind: step.kind,
        site: step.site,
        object: step.ordinal.map(|ordinal| format!("#{ordinal}")),
        picks: step.picks.clone(),
    }
}

/// The other way round; `None` when the object is no such number.
pub(crate) fn from_schedule(step: &ScheduleStep) -> Option<TakenStep> {
    let ordinal = match &step.object {
        Some(object) => Some(object.strip_prefix('#')?.parse().ok()?),
        None => None,
    };
    Some(TakenStep { thread: step.thread, kind: step.kind, site: step.site, ordinal, range: None, picks: step.picks.clone() })
}

#[cfg(test)]
mod tests;
