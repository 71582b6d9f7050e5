//! Replays a failure to learn whether it comes again, and what it needs of the machine's timing.

use std::collections::{BTreeMap, BTreeSet};

use explorer::protocol::detail::Timer;
use explorer::protocol::found::{FoundFailure, TakenStep};
use explorer::protocol::habits::{Feature, Habits};
use explorer::protocol::machine::Pace;
use explorer::protocol::message::Message;
use explorer::protocol::notes::Sign;
use explorer::protocol::page::Note;
use explorer::runner::watch::Explored;
use model::event::EventKind;
use model::ids::ThreadId;
use model::report::FailureKind;
use model::trace::Record;

use super::judge::{Needs, Replay, Stall, is_fatal, is_seen};
use super::owner::Owner;
use super::timers::{self, Ended};
use super::{missed_signal, noticed};
use crate::base::error::Failure;
use crate::base::seeded::Seeded;
use crate::build::sources::Sources;
use crate::check::exploration::{self, disposal, steps};
use crate::check::runner::Runner;
use crate::check::traced::{Traced, disposed_at};

/// Whether a failure comes again in a fresh process, with these habits.
pub(crate) fn replay(runner: &Runner<'_>, explored: &Explored, found: &FoundFailure, habits: Habits) -> Result<Replay, Failure> {
    if runner.is_stopped() {
        return Ok(Replay::Unknown);
    }
    let again = Seeded::of(explored, found).map_or_else(|| runner.replay(found, habits), |seeded| runner.search(&seeded.setup()))?;
    Ok(match again.found.divergence {
        None if again.found.failures.iter().any(|again| again.kind == found.kind) => Replay::Fails,
        None if again.timed_out && again.counts.schedules == 0 => Replay::Unknown,
        _ => Replay::Differs,
    })
}

/// Whether a failure's schedule has a timer or polls the clock.
pub(crate) fn is_timed(explored: &Explored, found: &FoundFailure) -> bool {
    let timers = [EventKind::Sleep, EventKind::WaitTimeout { by: None }, EventKind::LockTimeout { by: None }].map(EventKind::code);
    steps(found).iter().any(|step| timers.contains(&step.kind))
        || explored.shows(Note::LateTime)
        || explored.shows(Sign::TimeoutBesideChild)
}

/// Whether a timer has ended by which a test may give other threads time: a timeout, or a sleep of the initial thread.
fn has_waited_for_others(explored: &Explored, found: &FoundFailure) -> bool {
    let waits = |step: &TakenStep| step.kind.kind().is_timeout() || (step.kind.kind() == EventKind::Sleep && step.thread == ThreadId(0));
    if steps(found).is_empty() { exploration::has_timers(explored) } else { steps(found).iter().any(waits) }
}

/// Whether a failure needs more than the short stalls of a busy machine.
pub(crate) fn needs_long_stall(runner: &Runner<'_>, explored: &Explored, found: &FoundFailure) -> Result<bool, Failure> {
    let busy = if explored.habits().pace() == Pace::Free { explored.habits().at(Pace::Busy) } else { explored.habits() };
    Ok(is_timed(explored, found) && replay(runner, explored, found, busy)? != Replay::Fails)
}

/// What a failure needs of the machine's timing.
pub(crate) fn needs(traced: &Traced<'_>, explored: &Explored, found: &FoundFailure, sources: &Sources<'_>) -> Result<Needs, Failure> {
    let (runner, habits) = (&traced.runner, explored.habits());
    let (is_stalling, replay_at) = (habits.pace() == Pace::Stalling, |pace| replay(runner, explored, found, habits.at(pace)));
    if habits.has(Habits::SAMPLED_STEPS) && !is_seen(found.kind) && has_waited_for_others(explored, found) {
        return Ok(Needs::Stall(None));
    }
    if habits.pace() != Pace::Free && !is_stalling {
        return Ok(Needs::Little);
    }
    if Seeded::of(explored, found).is_some() {
        return Ok(if exploration::has_timers(explored) { Needs::Stall(None) } else { Needs::Little });
    }
    // Its steps took no time. What may follow from equal time stamps counts only if it comes again where they take some.
    let is_untimed = !is_timed(explored, found) && !is_stalling;
    if is_untimed && (is_seen(found.kind) || !explored.shows(Sign::StillClock)) {
        return Ok(Needs::Little);
    }
    // A schedule of the stalling machine takes other steps on these. A task's stall is no timer, but only the busy one allows it.
    for pace in [Pace::Busy, Pace::Idle].into_iter().filter(|_| !is_stalling) {
        match replay_at(pace)? {
            Replay::Fails => return Ok(Needs::Little),
            Replay::Unknown => return Ok(Needs::Unknown),
            Replay::Differs => {}
        }
    }
    if is_untimed {
        return Ok(Needs::StillClock);
    }
    let (again, records, timers) = (traced.explored()?, traced.records(), timers_of(traced));
    if again.timed_out && again.counts.schedules == 0 {
        return Ok(Needs::Unknown);
    }
    let (mut ended, crossed) = (timers::ended(records, &timers, sources), timers::crossed(&timers));
    // If the caller itself uses what the library has freed, it may have ignored the timeout.
    let by_other = again.found.failures.iter().find_map(|again| disposal(again).zip(again.thread)).filter(|(own, user)| own.by != *user);
    if let Some(at) = by_other.and_then(|(own, user)| disposed_at(own, user, records)) {
        timers::assign_to_library(&mut ended, &records[..=at], sources);
    }
    let has_tasks = explored.has(Feature::Tasks);
    let Some(mut stall) = timers::longest(&timers, &crossed, &ended, has_tasks, sources) else {
        let is_measured = is_stalling && crossed.is_empty() && again.found.failures.iter().any(|again| again.kind == found.kind);
        return Ok(if is_measured { Needs::Little } else { Needs::Stall(None) });
    };

    let crossed: Vec<&Ended> = crossed.iter().filter_map(|timer| ended.get(&timer.step)).collect();
    // An async runtime waits for the timers of all tasks, those of the test among them. And a test that is told of a timeout may go
    // wrong all by itself.
    if has_tasks
        || (stall.owner == Owner::Caller && is_callers_own(found, &ended))
        || (is_fatal(found.kind) && is_noticed(runner, stall.owner, &crossed, records, sources)?)
    {
        stall.owner = Owner::Test;
    }
    if matches!(found.kind, FailureKind::DeadlockCondition | FailureKind::LostWakeUp) {
        stall.missed_signal = missed_signal::of(runner, records, sources)?;
    }
    // Runs that were left out must not excuse a failure.
    Ok(if runner.left().is_zero() && stall.missed_signal.is_none() { Needs::Unknown } else { Needs::Stall(Some(stall)) })
}

/// The stall in the schedule of a failure that needs little. A test may rely on a short sleep too, and its reader has to know.
pub(crate) fn short_stall(traced: &Traced<'_>, explored: &Explored, found: &FoundFailure, sources: &Sources<'_>) -> Option<Stall> {
    let (records, timers) = is_timed(explored, found).then(|| (traced.records(), timers_of(traced)))?;
    let early: Vec<Timer> = timers.iter().copied().filter(|timer| timer.stall > 0).collect();
    timers::longest(&timers, &early, &timers::ended(records, &timers, sources), explored.has(Feature::Tasks), sources)
}

fn timers_of(traced: &Traced<'_>) -> BTreeSet<Timer> {
    traced.remarks().filter_map(|remark| if let Message::Timer(timer) = *remark { Some(timer) } else { None }).collect()
}

/// Whether the test takes another path after one of these timers of the code under test.
fn is_noticed(replay: &Runner<'_>, owner: Owner, crossed: &[&Ended], records: &[Record], sources: &Sources<'_>) -> Result<bool, Failure> {
    let beside_test: BTreeSet<ThreadId> = crossed.iter().filter(|timer| !timer.is_in_library_thread).map(|timer| timer.thread).collect();
    // Outside a library, the test's code cannot be told from the code under test, which may take any path after its own timer.
    if owner == Owner::Test || (owner == Owner::CodeUnderTest && !beside_test.is_empty()) {
        return Ok(false);
    }
    let first = crossed.iter().map(|timer| timer.at).min().unwrap_or(0);
    noticed::by_test(replay, &records[first..], &beside_test, sources)
}

/// Whether the failing thread runs none of the timers, and has itself freed or destroyed what it uses.
fn is_callers_own(found: &FoundFailure, ended: &BTreeMap<u64, Ended>) -> bool {
    let ender = disposal(found).map(|disposal| disposal.by);
    found.thread.is_some_and(|thread| ender == Some(thread) && ended.values().all(|timer| timer.thread != thread))
}
