//! Discards failures that need an unrealistically long stall of a thread (`--max-stall`).
//!
//! At first timers may expire at any step, since a library must be correct whenever its own timer does. Once an execution has failed after
//! too long a stall, the search restarts and holds such timers back: those of the initial thread, which are the test's, and the others only
//! if necessary.

use explorer::protocol::machine::Machine;
use explorer::protocol::message::Message;
use explorer::protocol::page::{LIMITED_STALLS, LISTS_TIMERS, Note};
use explorer::threads::ThreadSet;
use model::ids::ThreadId;
use model::report::FailureKind;

use crate::engine::host::control;
use crate::engine::record::recorder::Recorder;
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Nanoseconds};
use crate::gate::model::Model;

/// The limit at this step, if any. Threads that have used half of an execution's steps are not stalled but busy, as in a stress test that
/// runs for a minute.
fn at(engine: &Engine, step: u64, most_steps: u64) -> Option<Nanoseconds> {
    const BUSY: u64 = 200_000;
    let time = Machine::of(engine.points.habits.all())?.max_stall.time().filter(|_| step < BUSY.min(most_steps / 2))?;
    u64::try_from(time.as_nanos()).ok().map(Nanoseconds)
}

fn habit_of(thread: ThreadId) -> Habit {
    if thread == ThreadId(0) { Habit::HoldsInitialTimers } else { Habit::HoldsOtherTimers }
}

/// For how long a child process has been stalled, if this thread's system call times out now.
fn stall_of_child(model: &Model, thread: ThreadId) -> Nanoseconds {
    let may_await_it = control::has_noted(Note::Forks) && matches!(model.threads[thread.index()].request.ask, Ask::Call { .. });
    model.span_of_timer(thread).filter(|_| may_await_it).unwrap_or_default()
}

/// The same for any other thread or process.
fn stall(model: &Model, thread: ThreadId) -> Nanoseconds {
    model.stall_of(thread).max(stall_of_child(model, thread))
}

/// The real time that child processes get when all enabled threads are held back.
pub(crate) fn patience_with_child(engine: &Engine, model: &Model) -> Option<Nanoseconds> {
    let (limit, enabled) = (at(engine, 0, u64::MAX)?, || model.found_enabled().iter());
    (enabled().all(|own| stall(model, own) > limit) && enabled().any(|own| stall_of_child(model, own) > limit)).then_some(limit)
}

/// Whether any timers are held back.
#[inline]
pub(crate) fn holds_timers(engine: &Engine) -> bool {
    engine.points.habits.has(Habit::HoldsInitialTimers) || engine.points.habits.has(Habit::HoldsOtherTimers)
}

/// The enabled threads without those that are held back; `None` if none would be left.
#[inline(never)]
pub(crate) fn allowed(engine: &Engine, model: &mut Model, recorder: &Recorder, most_steps: u64) -> Option<ThreadSet> {
    // A replay has another step limit than its search. Its steps say when timers end.
    let limit = at(engine, recorder.length(), if recorder.points.is_some() { u64::MAX } else { most_steps })?;
    let is_replayed = |thread: ThreadId| recorder.points.is_some() && !recorder.is_done_with(thread);
    control::note_bit(LIMITED_STALLS);
    let allowed = |model: &Model| {
        let is_held = |thread: ThreadId| engine.points.habits.has(habit_of(thread)) && stall(model, thread) > limit;
        Some(model.found_enabled().iter().filter(|&thread| !is_held(thread)).collect()).filter(|set: &ThreadSet| !set.is_empty())
    };
    let allowed = allowed(model).or_else(|| {
        (model.free_timeouts() | model.let_hope()).then(|| model.find_enabled())?;
        allowed(model)
    })?;
    Some(model.found_enabled().iter().filter(|&thread| allowed.contains(thread) || is_replayed(thread)).collect())
}

/// A thread's timer ends at the step with this number, from 1.
#[inline(never)]
pub(crate) fn note_timer(engine: &Engine, model: &mut Model, thread: ThreadId, step: u64, most_steps: u64) {
    if engine.search.asked.get() & LISTS_TIMERS != 0
        && let Some(timer) = model.timer_of(thread, step)
    {
        control::remark(Message::Timer(timer));
    }
    if !model.is_timely() && at(engine, step - 1, most_steps).is_some_and(|limit| stall(model, thread) > limit) {
        model.too_early.insert(thread);
    }
    model.elapse(thread);
}

/// What would have kept the last execution from a stall that may be the cause of its failure.
pub(crate) fn lacking(engine: &Engine, kind: FailureKind) -> Option<Habit> {
    use FailureKind::{Assert, BadFree, DoubleFree, ExitStatus, Misuse, OutputMismatch, StepLimit, UseAfterFree};
    let is_excused = |&thread: &ThreadId| match kind {
        BadFree | DoubleFree | Misuse | UseAfterFree | StepLimit => false,
        Assert | ExitStatus | OutputMismatch => true,
        _ => thread == ThreadId(0),
    };
    engine.model.borrow().too_early.iter().filter(is_excused).map(habit_of).find(|&habit| !engine.points.habits.has(habit))
}
