//! Detects lost wake-ups that go unnoticed because the wait times out. A suspected case is tested by waking the thread instead of letting
//! it time out.

use alloc::collections::BTreeMap;
use alloc::format;

use explorer::interface::strategy::Step;
use explorer::protocol::message::Message;
use explorer::threads::ThreadSet;
use model::event::{EventKind, Range};
use model::ids::ThreadId;
use model::report::FailureKind;

use super::deadlock::{describe, signalled_in_vain};
use crate::engine::host::failure::Failed;
use crate::engine::record::recorder::Recorder;
use crate::gate::ask::{Ask, Nanoseconds, Until};
use crate::gate::model::Model;

/// A wake-up that may be lost, while that is tested by waking its thread.
pub(super) struct Woken {
    pub(super) failed: Failed,
    pub(super) thread: ThreadId,
    pub(super) condition: Option<Range>,
    /// The steps up to its timeout.
    pub(super) steps: usize,
    /// The other threads that were blocked then. One that spins runs again after any change, and a timer may end at any step.
    pub(super) blocked: ThreadSet,
}

/// The wake-up that may be lost, if the timeout that is the last recorded step is all that keeps the program from a deadlock, comes only after
/// `patience`, and the thread has missed a change and its signal between checking its condition and waiting.
pub(super) fn late_wake_up(model: &Model, recorder: &Recorder, thread: ThreadId, patience: Nanoseconds) -> Option<Failed> {
    let request = model.threads[thread.index()].request;
    let Ask::Waiting { condition, until: Until::Deadline(_), .. } = request.ask else { return None };
    let span = model.span_of_timer(thread).filter(|&span| span >= patience)?;
    let others = || model.ids().filter(|&other| other != thread && model.pending[other.index()].is_some());
    // A timer that ends after this one could not have ended the wait.
    let may_act = |other: ThreadId| match model.due(other) {
        Some(due) => Some(due) <= model.due(thread),
        None => model.found_enabled().contains(other),
    };
    if !signalled_in_vain(model, thread) || model.has_poller() || others().any(|other| !model.is_spinning(other) && may_act(other)) {
        return None;
    }
    let signal = missed_signal(recorder, thread, condition)?;
    let mut failed =
        Failed::new(FailureKind::LostWakeUp, Some(thread), request.site, "a signal came before the wait, which only its timeout ends");
    let at = signal.event.site.map(|site| format!(" at {site}")).unwrap_or_default();
    failed.details.push(Message::Text(format!(
        "{thread} waits for {} s, although {} changed its condition and signaled{at}",
        span.0.div_ceil(1_000_000_000),
        signal.thread
    )));
    failed.details.extend(others().map(|other| describe(model, other).into()));
    Some(failed)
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
