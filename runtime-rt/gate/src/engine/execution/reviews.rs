//! Checks that may end an execution between two steps. They run periodically, at the step limit, and when a timer expires.

use alloc::boxed::Box;

use explorer::protocol::page::{AWAITS_TIMER, LACKS_SIGNAL, Note, STOPS_AT_ONCE, TIMERS, Word};
use model::event::{Event, EventKind};
use model::ids::ThreadId;

use super::run::Ended;
use crate::engine::host::control;
use crate::engine::liveness::{deadlock, monitor};
use crate::engine::record::recorder::Recorder;
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::Nanoseconds;
use crate::gate::model::Model;

/// At the step limit, and now and then before: ends an execution that is to go no further.
#[cold]
pub(super) fn review(engine: &Engine, model: &Model, recorder: &mut Recorder, limit: u64) -> Result<(), Box<Ended>> {
    if let Some(failed) = deadlock::beside_others(model, recorder, limit) {
        return Err(Box::new(Ended::Failed(failed)));
    }
    if model.due(ThreadId(0)).is_some() {
        control::note_bit(AWAITS_TIMER);
    }
    if recorder.length() >= limit {
        return Err(Box::new(Ended::Cut(monitor::step_limit(&recorder.steps, limit))));
    }
    if engine.has_all_stacks() || (engine.search.asked.get() & STOPS_AT_ONCE != 0 && control::get(Word::Stop) != 0) {
        return Err(Box::new(Ended::Abandoned));
    }
    recorder.make_room();
    Ok(())
}

/// A thread's sleep or timeout was chosen for the last recorded step. With timely timers, some thread could have gone on at `start`.
#[inline(never)]
pub(super) fn end_timer(
    engine: &Engine,
    model: &mut Model,
    recorder: &Recorder,
    thread: ThreadId,
    start: Option<Nanoseconds>,
) -> Result<(), Box<Ended>> {
    if !model.is_alone() {
        control::note_bit(TIMERS);
    }
    if lacks_signal(engine, model) {
        control::note_bit(LACKS_SIGNAL);
    }
    start.into_iter().for_each(|start| model.stall_for(thread, start));
    let is_judged = engine.points.habits.has(Habit::LateWakeUps);
    let lost = is_judged.then(|| engine.liveness.suspect(model, recorder, thread)).flatten();
    match lost {
        // Its schedule ends here, since the search has tested it.
        Some(lost) if recorder.is_done_with(thread) => return Err(Box::new(Ended::Failed(lost.failed))),
        Some(lost) if engine.points.habits.is_current() || !engine.search.is_replay.get() => {
            engine.liveness.wake(model, recorder, thread, lost);
        }
        _ => {}
    }
    Ok(())
}

/// Whether the program may expect a signal of a POSIX timer, or one through a `signalfd`.
fn lacks_signal(engine: &Engine, model: &Model) -> bool {
    let may_be_pending = || control::has_noted(Note::Forks) || model.threads.iter().any(|thread| thread.waiting() != 0);
    engine.timers.borrow().has_others || (control::has_noted(Note::SignalDescriptors) && may_be_pending())
}

/// The other threads that stand at no access while a timer ends, as bits; only the first 64 count. A replay has to let them run as far,
/// since the timer would wait for a thread that could go on.
#[inline(never)]
pub(super) fn at_rest(model: &Model, timer: ThreadId) -> Option<u64> {
    let rests = |event: &Event| event.kind.access().is_none() && !matches!(event.kind, EventKind::Acquire { .. });
    let others = (0..u64::BITS as usize).zip(model.pending.iter()).filter(|&(index, _)| index != timer.index());
    others.filter(|(_, event)| event.as_ref().is_some_and(rests)).map(|(index, _)| 1 << index).reduce(|all, bit| all | bit)
}
