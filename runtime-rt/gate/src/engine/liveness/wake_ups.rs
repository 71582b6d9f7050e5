//! Detects lost wake-ups that go unnoticed because the wait times out. A suspected case is tested by waking the thread instead of letting
//! it time out. A waiter at a futex would only wait again, so it times out, and must then repeat the read that was stale.

use alloc::collections::BTreeMap;
use alloc::format;
use alloc::vec::Vec;

use explorer::interface::strategy::Step;
use explorer::protocol::message::Message;
use explorer::threads::ThreadSet;
use model::event::{Event, EventKind, Range};
use model::ids::ThreadId;
use model::pair::Rw;
use model::report::FailureKind;

use super::deadlock::{describe, signalled_in_vain};
use crate::engine::host::failure::Failed;
use crate::engine::record::recorder::Recorder;
use crate::gate::ask::{Ask, Nanoseconds, Until};
use crate::gate::model::Model;

/// At a futex, a test of the condition and a signal in vain are sought among so many last steps.
const MOST_STEPS: usize = 512;

/// A wake-up that may be lost.
pub(crate) struct Suspected {
    pub(crate) failed: Failed,
    /// At a futex: the read whose value was overwritten.
    pub(super) stale: Option<Event>,
}

/// The same while it is tested.
pub(super) struct Woken {
    pub(super) suspected: Suspected,
    pub(super) thread: ThreadId,
    pub(super) condition: Option<Range>,
    /// The steps up to its timeout.
    pub(super) steps: usize,
    /// The other threads that were blocked then. One that spins runs again after any change, and a timer may end at any step.
    pub(super) blocked: ThreadSet,
}

/// The wake-up that may be lost, if the timeout that is the last recorded step is all that keeps the program from a deadlock, comes only after
/// `patience`, and the thread has missed a change and its signal between checking its condition and waiting.
pub(super) fn late_wake_up(model: &Model, recorder: &Recorder, thread: ThreadId, patience: Nanoseconds) -> Option<Suspected> {
    let request = model.threads[thread.index()].request;
    let span = model.span_of_timer(thread).filter(|&span| span >= patience)?;
    let others = || model.ids().filter(|&other| other != thread && model.pending[other.index()].is_some());
    // A timer that ends after this one could not have ended the wait.
    let may_act = |other: ThreadId| match model.due(other) {
        Some(due) => Some(due) <= model.due(thread),
        None => model.found_enabled().contains(other),
    };
    if model.has_poller() || others().any(|other| !model.is_spinning(other) && may_act(other)) {
        return None;
    }
    let (signal, stale) = match request.ask {
        Ask::Waiting { condition, until: Until::Deadline(_), .. } if signalled_in_vain(model, thread) => {
            (missed_signal(recorder, thread, condition)?, None)
        }
        Ask::FutexReturn { until: Until::Deadline(_), .. } => missed_look(recorder, thread).map(|(look, stale)| (look, Some(stale)))?,
        _ => return None,
    };
    let mut failed =
        Failed::new(FailureKind::LostWakeUp, Some(thread), request.site, "a signal came before the wait, which only its timeout ends");
    let at = signal.event.site.map(|site| format!(" at {site}")).unwrap_or_default();
    failed.details.push(Message::Text(format!(
        "{thread} waits for {} s, although {} changed its condition and signaled{at}",
        span.0.div_ceil(1_000_000_000),
        signal.thread
    )));
    failed.details.extend(others().map(|other| describe(model, other).into()));
    Some(Suspected { failed, stale })
}

/// A condition that is made of atomics and a futex signals in vain by a mere load, which finds no waiter. This is such a load of what the
/// waiter then wrote, by a thread that had overwritten what the waiter last read; and that read.
fn missed_look(recorder: &Recorder, waiter: ThreadId) -> Option<(Step, Event)> {
    let steps = Vec::from_iter(recorder.steps.since(recorder.steps.len().saturating_sub(MOST_STEPS)).map(|recorded| recorded.step));
    let since = steps.iter().rposition(|step| step.thread == waiter && step.event.kind == EventKind::FutexReturn).unwrap_or(0);
    let rw = |step: &Step| step.event.kind.access().map(|(rw, _)| rw);
    let later = |at: usize| {
        let range = steps[at].event.range;
        let meets = move |step: &Step| rw(step).is_some() && step.event.range.zip(range).is_some_and(|(one, other)| one.overlaps(other));
        steps.iter().enumerate().skip(at + 1).filter(move |(_, step)| meets(step))
    };
    let is_last_read = |&at: &usize| rw(&steps[at]) == Some(Rw::Read) && later(at).all(|(_, step)| step.thread != waiter);
    let is_in_vain = |&at: &usize| {
        let announces = |step: &Step| step.thread == waiter && rw(step).is_some_and(Rw::writes);
        steps[at].event.kind.access() == Some((Rw::Read, true)) && later(at).any(|(_, step)| announces(step))
    };
    (since..steps.len()).rev().filter(|&at| steps[at].thread == waiter).filter(is_last_read).find_map(|read| {
        let (written, write) = later(read).find(|(_, step)| rw(step).is_some_and(Rw::writes))?;
        let look = (written..steps.len()).filter(|&at| steps[at].thread == write.thread).find(is_in_vain)?;
        Some((steps[look], steps[read].event))
    })
}

/// The signal that another thread gave since the waiter's previous wait, after it had overwritten what the waiter had read. None counts
/// once the waiter has read that again.
fn missed_signal(recorder: &Recorder, waiter: ThreadId, condition: Range) -> Option<Step> {
    let has_waited = |step: Step| step.thread == waiter && matches!(step.event.kind, EventKind::WaitReacquire | EventKind::Join { .. });
    let since = recorder.steps.since(0).rposition(|recorded| has_waited(recorded.step)).unwrap_or(0);
    // Ranges by their address.
    let (mut read, mut stale, mut writers, mut missed) = (BTreeMap::new(), BTreeMap::new(), ThreadSet::EMPTY, None);
    let has = |all: &BTreeMap<u64, Range>, range: Range| {
        all.range(..range.address.saturating_add(range.length.into())).next_back().is_some_and(|(_, own)| own.overlaps(range))
    };
    for step @ Step { thread, event } in recorder.steps.since(since).map(|recorded| recorded.step) {
        match event.kind.access().zip(event.range) {
            Some((_, range)) if thread == waiter => {
                if has(&stale, range) {
                    (stale, writers, missed) = (BTreeMap::new(), ThreadSet::EMPTY, None);
                }
                read.insert(range.address, range);
            }
            Some(((rw, _), range)) if rw.writes() && has(&read, range) => {
                stale.insert(range.address, range);
                writers.insert(thread);
            }
            _ if matches!(event.kind, EventKind::Signal | EventKind::Broadcast) && event.range == Some(condition) => {
                missed = missed.or(writers.contains(thread).then_some(step));
            }
            _ => {}
        }
    }
    missed
}
