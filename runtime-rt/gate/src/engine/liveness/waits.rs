//! Waits that are failures although some thread can still go on: a deadlock beside a heartbeat, and a lost wake-up that a timeout hides.

use alloc::collections::BTreeMap;
use alloc::format;

use explorer::strategy::Step;
use explorer::threads::ThreadSet;
use model::event::{EventKind, Range};
use model::ids::ThreadId;
use model::report::FailureKind;

use super::endless::REVIEW;
use crate::engine::host::failure::{Failed, deadlock_of, describe};
use crate::engine::state::recorder::Recorder;
use crate::gate::ask::{Ask, Nanoseconds, Until};
use crate::gate::model::Model;
use crate::gate::objects::State;

/// The deadlock of some threads, if it has lasted while every other thread has had its turn. A program that ends soon is not blamed.
pub(crate) fn deadlock_beside_others(model: &Model, recorder: &Recorder, limit: u64) -> Option<Failed> {
    let stuck = model.stuck();
    let recent = recorder.steps.get(recorder.steps.len().checked_sub(usize::try_from(REVIEW / 2).ok()?)?..)?;
    let has_run = |thread: ThreadId| recent.iter().any(|recorded| recorded.step.thread == thread);
    // Some programs wait for a mutex of their own that another thread unlocks.
    let is_certain = recorder.length() >= limit || !stuck.iter().any(|&thread| model.waits_for(thread).contains(&thread));
    let is_fair = || model.found_enabled().iter().all(|thread| has_run(thread) || model.span_of_timer(thread).is_some());
    if stuck.is_empty() || !is_certain || stuck.iter().any(|&thread| has_run(thread)) || !is_fair() {
        return None;
    }
    let mut failed = deadlock_of(model, &stuck);
    failed.details.push("other threads run on, but none of them can end these waits".into());
    Some(failed)
}

/// The wake-up that may be lost, if the timeout that is the last recorded step is all that keeps the program from a deadlock, comes only after
/// `patience`, and the thread has missed a change and its signal between checking its condition and waiting.
pub(crate) fn late_wake_up(model: &Model, recorder: &Recorder, thread: ThreadId, patience: Nanoseconds) -> Option<Failed> {
    let request = model.threads[thread.index()].request;
    let Ask::Waiting { condition, until: Until::Deadline(_), .. } = request.ask else { return None };
    let span = model.span_of_timer(thread).filter(|&span| span >= patience)?;
    let others = || model.ids().filter(|&other| other != thread && model.pending[other.index()].is_some());
    let may_act =
        |other: ThreadId| !model.is_spinning(other) && (model.found_enabled().contains(other) || model.span_of_timer(other).is_some());
    let State::Condition(state) = &model.objects.get(model.pending[thread.index()]?.object?).state else { return None };
    if !state.signalled_in_vain || model.has_poller() || others().any(may_act) {
        return None;
    }
    let signal = missed_signal(recorder, thread, condition)?;
    let mut failed =
        Failed::new(FailureKind::LostWakeUp, Some(thread), request.site, "a signal came before the wait, which only its timeout ends");
    let at = signal.event.site.map(|site| format!(" at {site}")).unwrap_or_default();
    failed.details.push(format!(
        "{thread} waits for {} s, although {} changed its condition and signaled{at}",
        span.0.div_ceil(1_000_000_000),
        signal.thread
    ));
    failed.details.extend(others().map(|other| describe(model, other)));
    Some(failed)
}

/// The signal that another thread gave since the waiter's previous wait, after it had overwritten what the waiter had read. None counts
/// once the waiter has read that again.
fn missed_signal(recorder: &Recorder, waiter: ThreadId, condition: Range) -> Option<Step> {
    let has_waited = |step: Step| step.thread == waiter && matches!(step.event.kind, EventKind::WaitReacquire | EventKind::Join { .. });
    let since = recorder.steps.iter().rposition(|recorded| has_waited(recorded.step)).unwrap_or(0);
    // Ranges by their address.
    let (mut read, mut stale, mut writers, mut missed) = (BTreeMap::new(), BTreeMap::new(), ThreadSet::EMPTY, None);
    let has = |all: &BTreeMap<u64, Range>, range: Range| {
        all.range(..range.address.saturating_add(range.length.into())).next_back().is_some_and(|(_, own)| own.overlaps(range))
    };
    for step @ Step { thread, event } in recorder.steps[since..].iter().map(|recorded| recorded.step) {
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
