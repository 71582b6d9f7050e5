//! Threads that wait forever: all of them, or some while others run on, such as a heartbeat.
//!
//! Not handled beside running threads: waits that any thread could end, as on a condition variable or a semaphore.

use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

use model::event::EventKind;
use model::ids::ThreadId;
use model::report::FailureKind;

use super::monitor::REVIEW;
use crate::engine::host::failure::Failed;
use crate::engine::record::recorder::Recorder;
use crate::gate::ask::Ask;
use crate::gate::graph::leads;
use crate::gate::model::Model;
use crate::gate::objects::State;
use crate::gate::stamp::RUST_PARKER;
use crate::gate::thread::Life;

/// What kind of deadlock it is when these threads wait forever, with a line for each.
pub(crate) fn of(model: &Model, waiting: &[ThreadId]) -> Failed {
    let details = waiting.iter().map(|&thread| describe(model, thread).into()).collect();
    let in_cycle = |thread: ThreadId| leads(thread, thread, |thread| model.waits_for(thread));
    let own = waiting.iter().find(|&&thread| model.waits_for(thread).contains(&thread)).copied();
    let cycle = waiting.iter().find(|&&thread| in_cycle(thread)).copied();
    let for_locks = waiting.iter().any(|&thread| in_cycle(thread) && !is_join(model, thread));
    let asks = |wanted: fn(&Ask) -> bool| waiting.iter().find(|&&thread| wanted(&model.threads[thread.index()].request.ask)).copied();
    let peers = asks(|ask| {
        matches!(ask, Ask::Waiting { .. } | Ask::Call { .. } | Ask::SemWait { .. } | Ask::BarrierLeave { .. } | Ask::FutexReturn { .. })
    });
    let spinner = waiting.iter().find(|&&thread| model.is_spinning(thread)).copied();
    let (kind, thread, message) = if let Some(thread) = own {
        (FailureKind::DeadlockSelf, Some(thread), "a thread waits for a lock that it holds itself")
    } else if let Some(thread) = cycle.filter(|_| !for_locks) {
        (FailureKind::DeadlockJoin, Some(thread), "threads wait for each other's end")
    } else if let Some(thread) = cycle {
        (FailureKind::DeadlockLock, Some(thread), "threads wait for locks in a cycle")
    } else if let Some(thread) = spinner {
        (FailureKind::Livelock, Some(thread), "a thread spins on a value that no other thread can change")
    } else if let Some(thread) = asks(|ask| matches!(ask, Ask::AwaitSignal { .. })) {
        // Whoever waits for a signal may be meant to get one from outside: that says most of what the program waits for.
        (
            FailureKind::DeadlockCondition,
            Some(thread),
            "a thread waits for a signal that no thread is left to send; none comes from outside",
        )
    } else if peers.is_some_and(|thread| signalled_in_vain(model, thread)) {
        (FailureKind::LostWakeUp, peers, "a thread waits for a signal that came before the wait")
    } else if peers.is_some_and(|thread| matches!(model.threads[thread.index()].request.ask, Ask::Call { .. })) {
        (FailureKind::DeadlockCondition, peers, "a thread waits in a system call that no other thread can complete")
    } else if peers.is_some() {
        (FailureKind::DeadlockCondition, peers, "a thread waits for a notification that no other thread can send")
    } else if let Some(thread) = asks(|ask| !matches!(ask, Ask::Join { .. } | Ask::TimedJoin { .. })) {
        (FailureKind::DeadlockLock, Some(thread), "a thread waits for a lock that no other thread can release")
    } else {
        (FailureKind::DeadlockJoin, waiting.first().copied(), "threads wait for each other's end")
    };
    let site = thread.and_then(|thread| model.threads[thread.index()].site());
    Failed { details, ..Failed::new(kind, thread, site, message) }
}

/// The deadlock of some threads, if it has lasted while every other thread has had its turn. A program that ends soon is not blamed.
pub(crate) fn beside_others(model: &Model, recorder: &Recorder, limit: u64) -> Option<Failed> {
    let stuck = stuck(model);
    let recent = recorder.steps.len().checked_sub(usize::try_from(REVIEW / 2).ok()?)?;
    let has_run = |thread: ThreadId| recorder.steps.since(recent).any(|recorded| recorded.step.thread == thread);
    // Some programs wait for a mutex of their own that another thread unlocks.
    let is_certain = recorder.length() >= limit || !stuck.iter().any(|&thread| model.waits_for(thread).contains(&thread));
    let is_fair = || model.found_enabled().iter().all(|thread| has_run(thread) || model.span_of_timer(thread).is_some());
    if stuck.is_empty() || !is_certain || stuck.iter().any(|&thread| has_run(thread)) || !is_fair() {
        return None;
    }
    let mut failed = of(model, &stuck);
    failed.details.push("other threads run on, but none of them can end these waits".into());
    Some(failed)
}

/// The threads that no step of another can free, unless it unlocks a mutex that it does not hold: those in a cycle of
/// locks and joins, or that wait for a lock whose holder has ended.
pub(crate) fn stuck(model: &Model) -> Vec<ThreadId> {
    let waits = |&thread: &ThreadId| {
        let entry = &model.threads[thread.index()];
        // A timeout, a cancellation or a revoked injected lock ends the wait.
        let may_end = entry.request.ask.has_time_limit() && !entry.retakes(entry.request.ask)
            || entry.cancelled
            || model.blockers(thread).next().is_some();
        !may_end && !matches!(entry.request.ask, Ask::Acquire { .. } | Ask::Take { .. })
    };
    let mut stuck: Vec<ThreadId> = model.alive().filter(waits).collect();
    loop {
        let never_acts = |other: &ThreadId| stuck.contains(other) || model.threads[other.index()].life == Life::Ended;
        let left: Vec<ThreadId> = stuck.iter().copied().filter(|&thread| model.waits_for(thread).iter().any(never_acts)).collect();
        if left.len() == stuck.len() {
            return left;
        }
        stuck = left;
    }
}

/// Whether the thread waits for another one's end.
fn is_join(model: &Model, thread: ThreadId) -> bool {
    matches!(model.threads[thread.index()].request.ask, Ask::Join { .. } | Ask::TimedJoin { .. })
}

pub(super) fn signalled_in_vain(model: &Model, thread: ThreadId) -> bool {
    match model.pending[thread.index()].and_then(|event| event.object) {
        Some(id) => matches!(&model.objects.get(id).state, State::Condition(condition) if condition.signalled_in_vain),
        None => false,
    }
}

/// One line on what a thread waits for. The site stands for its source position, which `atomfix` knows.
pub(super) fn describe(model: &Model, thread: ThreadId) -> String {
    let request = model.threads[thread.index()].request;
    let at = model.threads[thread.index()].site().map_or_else(String::new, |site| format!(" at {site}"));
    let holders: Vec<String> = model.waits_for(thread).iter().map(ToString::to_string).collect();
    let held = if holders.is_empty() { String::new() } else { format!(" (held by {})", holders.join(" and ")) };
    let object = model.pending[thread.index()].and_then(|event| event.object).map_or_else(String::new, |object| format!(" {object}"));
    match request.ask {
        _ if model.is_spinning(thread) => format!("{thread} spins{at}"),
        Ask::Join { child } | Ask::TimedJoin { child, .. } => format!("{thread} waits for the end of {child}{at}"),
        Ask::Waiting { .. } if model.pending[thread.index()].is_some_and(|event| event.kind == EventKind::WaitReacquire) => {
            format!("{thread} was woken and waits for mutex{object}{held}{at}")
        }
        Ask::Waiting { .. } => format!("{thread} waits on condition{object}{at}"),
        Ask::SemWait { semaphore, .. } if semaphore.length == RUST_PARKER => format!("{thread} is parked{at}"),
        Ask::SemWait { .. } => format!("{thread} waits for semaphore{object}{at}"),
        Ask::BarrierLeave { .. } => format!("{thread} waits at barrier{object}{at}"),
        Ask::FutexReturn { .. } => format!("{thread} waits for the value at{object} to change{at}"),
        Ask::Call { ready, .. } => format!("{thread} waits {ready}{at}"),
        Ask::AwaitSignal { .. } => format!("{thread} waits for a signal to be sent{at}"),
        Ask::Acquire { .. } | Ask::Take { .. } => format!("{thread} waits for an injected lock{held}{at}"),
        Ask::OnceEnter { .. } => format!("{thread} waits for a once routine{object}{at}"),
        _ => format!("{thread} waits for lock{object}{held}{at}"),
    }
}
