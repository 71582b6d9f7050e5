//! One execution: the strategy says who goes on, the model performs the event, the fiber runs on to its next one.

use alloc::boxed::Box;
use alloc::vec::Vec;
use core::hash::Hash;

use explorer::interface::strategy::{Choice, Pick, Point, Step, Strategy};
use explorer::protocol::page::{Note, Word};
use model::event::{Event, EventKind};
use model::ids::ThreadId;
use model::report::FailureKind;
use model::trace::Record;

use super::repeat;
use super::reset::begin;
use super::reviews::{at_rest, end_timer, review};
use crate::engine::host::failure::Failed;
use crate::engine::host::{control, early, panic};
use crate::engine::liveness::rounds::{Digest, is_sign};
use crate::engine::liveness::{deadlock, monitor, several, stuck_tasks};
use crate::engine::overlap::{forks, turns};
use crate::engine::points::coarse;
use crate::engine::points::endings::by_status;
use crate::engine::record::recorder::ends_timer;
use crate::engine::record::steps::Recorded;
use crate::engine::runtime::habits::{self, Habit};
use crate::engine::runtime::instance::{Engine, Stop};
use crate::engine::runtime::{prebuilt, prefix};
use crate::engine::serving;
use crate::engine::syscalls::entropy;
use crate::engine::syscalls::outside::{self, Patience};
use crate::engine::time::stall_limit;
use crate::gate::ask::Nanoseconds;
use crate::gate::compare::word;
use crate::gate::model::Model;
use crate::gate::timely::Pace;

/// How an execution ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Ended {
    /// Without a failure.
    Passed,
    /// With one.
    Failed(Failed),
    /// At the step limit: what would have followed is not known.
    Cut(Failed),
    /// In a round within the library (`several`): what would have followed, others show.
    LeftOut,
    /// The strategy gave it up.
    Abandoned,
    /// The strategy found it to differ from what it was to repeat.
    Diverged,
    /// It needs more parked threads and must be run again with them.
    NeedLenders,
    /// It needs other scheduling points and must be run again with them.
    Learnt,
    /// The restore driver cannot run this program, for this reason.
    NeedFork(&'static str),
}

/// Who took a step, or how it ended the execution. Small: a step is taken in less time than it takes to move all that may be said of an end.
pub(crate) type Taking = Result<ThreadId, Box<Ended>>;

/// Runs one execution to its end. Does not tell the strategy of the end: the caller does, when the process survives it.
pub(crate) fn execute(engine: &Engine, strategy: &mut dyn Strategy, limit: u64) -> Ended {
    begin(engine);
    let mut last = repeat::steps(engine, strategy, limit);
    let ended = loop {
        let current = match last {
            Ok(thread) => thread,
            Err(ended) => break ended,
        };
        last = step(engine, strategy, limit, current).map(Some);
    };
    engine.come_home();
    engine.served.answers.set(engine.served.recording.get().and_then(|recording| engine.served.player.borrow_mut().end(recording)));
    matches!(*ended, Ended::Passed | Ended::Failed(_)).then(|| forks::end(engine));
    if matches!(*ended, Ended::Passed) {
        engine.look_at_libraries();
        prebuilt::demand_guest();
    }
    engine.follow(|follower| follower.end(&engine.model.borrow()));
    control::raise(Word::Threads, engine.model.borrow().threads.len() as u64);
    if matches!(*ended, Ended::Passed | Ended::Failed(_)) {
        engine.liveness.lost_wake_up(&mut engine.recorder.borrow_mut()).map_or(*ended, Ended::Failed)
    } else {
        *ended
    }
}

/// Takes one step: who took it, or how the execution ended.
///
/// Part of its caller, the loop of an execution: where the engine returned between two fibers, the processor's record of return addresses would
/// be one off, and both that return and the next fiber's first one mispredicted.
#[inline(always)]
fn step(engine: &Engine, strategy: &mut dyn Strategy, limit: u64, current: Option<ThreadId>) -> Taking {
    let served = engine.served.recording.get().map(|recording| serving::turns::allowed(engine, recording, current));
    let served = served.transpose().map_err(|stop| ended(engine, engine.current(), *stop))?;
    let mut model = loop {
        let mut model = engine.model.borrow_mut();
        if model.holds.has_news() {
            early::count(model.holds.take_lost());
        }
        engine.syscalls.services.await_answers(&mut model);
        served.is_none().then(|| model.find_enabled());
        if core::mem::take(&mut model.held_ends) {
            control::note(Note::HeldTimeouts);
        }
        if !model.found_enabled().is_empty() {
            break model;
        }
        drop(model);
        free_somebody(engine, strategy)?;
    };
    let mut recorder = engine.recorder.borrow_mut();
    if recorder.length() >= limit || recorder.length() % monitor::REVIEW == monitor::REVIEW - 1 || coarse::is_to_stop(engine) {
        review(engine, &model, &mut recorder, limit)?;
    }
    if engine.liveness.has_woken()
        && let Some(lost) = engine.liveness.follow_woken(&model, &mut recorder)
    {
        return Err(Box::new(Ended::Failed(lost)));
    }
    let at = recorder.steps.len();
    let overlaps = engine.overlap.get().is_some();
    let due = |model: &mut Model| {
        if let Some(allowed) = served {
            Some((allowed, model.now()))
        } else if overlaps {
            Some(turns::allowed(model, &recorder, current))
        } else {
            model.is_timely().then(|| model.timely_enabled())
        }
    };
    let mut timely = due(&mut model);
    let real_wait = match timely {
        Some((_, start)) if start > model.now() && matches!(model.pace, Pace::Real { .. }) => Some(Nanoseconds(start.0 - model.now().0)),
        None if stall_limit::holds_timers(engine) => stall_limit::patience_with_child(engine, &model),
        _ => None,
    };
    if let Some(span) = real_wait
        && outside::comes_within(&model, span).ok_or_else(|| Box::new(Ended::Abandoned))?
    {
        control::note(Note::Outside);
        model.open_to_outside();
        model.find_enabled();
        timely = due(&mut model);
    }
    if stall_limit::holds_timers(engine) && !model.is_timely() {
        timely = stall_limit::allowed(engine, &mut model, &recorder, limit).map(|allowed| (allowed, model.now()));
    }
    let mut earlier = None;
    if engine.timers.borrow().is_alarm_counting() && served.is_none() {
        earlier =
            Some(engine.timers.borrow_mut().before_alarm(&model, &timely.map_or(*model.found_enabled(), |(enabled, _)| enabled), current));
        if earlier.take_if(|earlier| earlier.is_empty()).is_some() {
            ring_alarm(engine, &mut model)?;
            model.find_enabled();
            timely = due(&mut model);
        }
    }
    let enabled = earlier.as_ref().or(timely.as_ref().map(|(enabled, _)| enabled)).unwrap_or_else(|| model.found_enabled());
    let point = Point { current, enabled, pending: &model.pending };
    let thread = match strategy.choose(&point) {
        Choice::Run(thread) if point.enabled.contains(thread) => thread,
        Choice::Run(_) => control::broken("the strategy chose a thread that is not enabled"),
        Choice::Abandon => return Err(Box::new(Ended::Abandoned)),
        Choice::Diverged => return Err(Box::new(Ended::Diverged)),
    };
    let preempts = point.preempts(thread);
    engine.liveness.rounds.offer(model.found_enabled());
    let Some(event) = point.event(thread) else { control::broken("a runnable thread has no pending operation") };
    engine.points.pieces.step(thread, event, point.pending);
    let step = Step { thread, event: *event };
    let is_timer = ends_timer(event.kind);
    let ordinal = if is_timer { at_rest(&model, thread) } else { engine.execution.fibers.borrow()[thread.index()].asks_for.get() };
    // Not from `step`: the processor waits where what was written in parts is copied as a whole.
    recorder.push(Recorded { step: Step { thread, event: *event }, ordinal, preempts });
    if is_timer {
        stall_limit::note_timer(engine, &mut model, thread, recorder.length(), limit);
        end_timer(engine, &mut model, &recorder, thread, timely.map(|(_, start)| start))?;
    }
    model.note_progress(thread, recorder.length());
    let result = model.perform(thread, &step.event, &mut |pick| {
        if overlaps || (served.is_some() && (at == 0 || !serving::turns::is_overlapped(engine))) {
            return 0;
        }
        let option = strategy.pick(pick);
        recorder.pick(at, option);
        option
    });
    if at == 0
        && let Some(seed) = entropy::choose_seed(engine, strategy)
    {
        recorder.pick(at, seed);
    }
    drop(recorder);
    drop(model);
    strategy.executed(&step);
    go_on(engine, strategy, &step, result)
}

/// Lets a thread go on to its next point after its event was performed in the model, with this result.
#[inline(always)]
pub(crate) fn go_on(engine: &Engine, strategy: &mut dyn Strategy, step: &Step, result: i32) -> Taking {
    let Step { thread, event } = step;
    let thread = *thread;
    engine.fire_timers();
    engine.follow(|follower| follower.perform(&engine.model.borrow(), thread, event, result));
    engine.note_result(thread, event, result);
    control::add(Word::Steps, 1);
    // Calls say so themselves: one that reads a timer has not given up when its time comes.
    if matches!(event.kind, EventKind::WaitTimeout { .. } | EventKind::LockTimeout { .. }) && !event.leaves_call() {
        control::note(Note::BoundedTimeouts);
    }
    // It publishes the writes of its critical section, which were no steps. Every other release counts as a change anyway.
    if matches!(event.kind, EventKind::WaitRelease { .. }) && engine.points.habits.has(Habit::Coarse) {
        engine.model.borrow_mut().note_change(thread);
    }
    // The thread may go on to write anything without being seen.
    if engine.points.sampling.is_on() {
        engine.model.borrow_mut().note_change(thread);
        engine.liveness.rounds.disturb();
    }
    engine.liveness.overwritten.set(None);
    // A call that times out takes nothing, unless from a timer that is due.
    let may_take = event.is_call() && strategy.needs_supplies() && (result != libc::ETIMEDOUT || engine.timers.borrow().has_descriptors());
    if may_take {
        engine.syscalls.supplies.call_begins();
    }
    let stop = if matches!(event.kind, EventKind::Exit) { Stop::Point } else { engine.resume(thread, result) };
    let stop = if matches!(stop, Stop::Prefix) { prefix::keep(engine) } else { stop };
    if engine.with_current(|fiber| fiber.has_written.get()) {
        engine.liveness.rounds.disturb();
    }
    if may_take {
        engine.syscalls.supplies.call_ended();
    }
    let before = engine.liveness.overwritten.take();
    if let Some(before) = before {
        strategy.overwrote(before);
        if event.range.and_then(word) == Some(before) {
            engine.model.borrow_mut().changed_nothing(thread, event);
        }
    }
    if engine.syscalls.supplies.has_news() {
        engine.syscalls.supplies.take_news().into_iter().for_each(|supply| strategy.supplied(thread, supply));
    }
    if engine.model.borrow().holds.is_any() && matches!(stop, Stop::Point) {
        guard_holds(engine, strategy, thread);
    }
    if engine.model.borrow().holds.has_news() {
        tell_released(engine, strategy);
    }
    if engine.model.borrow().is_exiting() && is_sign(step, result) {
        engine.model.borrow_mut().share_exit(thread);
    }
    engine.liveness.rounds.step(step, result, before);
    match stop {
        Stop::Point if engine.liveness.rounds.is_watching() => look_for_round(engine, strategy, thread).map_or(Ok(thread), Err),
        Stop::Point => Ok(thread),
        stop => Err(ended(engine, thread, stop)),
    }
}

/// Whether threads go round with the step that this one has taken, and so end the execution.
#[inline(never)]
fn look_for_round(engine: &Engine, strategy: &mut dyn Strategy, thread: ThreadId) -> Option<Box<Ended>> {
    engine.execution.fibers.borrow()[thread.index()].leave_place();
    if !engine.liveness.rounds.looks_at_states() {
        return None;
    }
    let round = engine.liveness.rounds.come_round(|digest| state(engine, digest))?;
    let kept = engine.model.borrow().kept_waiting();
    if round.is_fair && revoke_for_one(engine, strategy, &kept) {
        return None;
    }
    if engine.model.borrow_mut().share_exit(thread) || (round.is_fair && engine.model.borrow_mut().wake_held()) {
        engine.liveness.rounds.disturb();
        return None;
    }
    if round.is_fair && engine.timers.borrow_mut().alarm_ends_wait(&engine.model.borrow()) {
        engine.liveness.rounds.disturb();
        return ring_alarm(engine, &mut engine.model.borrow_mut()).err();
    }
    if several::go_round(&round, |thread| engine.execution.fibers.borrow()[thread.index()].takes_several.has_since(round.first)) {
        if engine.liveness.rounds.ignores_library() {
            return None;
        }
        control::note(Note::SeveralLocks);
        return Some(Box::new(Ended::LeftOut));
    }
    round.is_fair.then(|| Box::new(Ended::Failed(monitor::livelock(&engine.recorder.borrow(), &round))))
}

/// After a step: revokes a hold of each cycle of waits that it closed, and one that has kept a thread waiting for too long.
#[inline(never)]
fn guard_holds(engine: &Engine, strategy: &mut dyn Strategy, thread: ThreadId) {
    let mut model = engine.model.borrow_mut();
    if engine.recorder.borrow().is_done_with(thread) && model.ready(thread).is_some_and(|event| event.object.is_none()) {
        // A replay leaves the thread at its next access. The recorded run may have gone on from there, and released, without a step.
        model.holds.end_all(thread);
    }
    let overdue = model.out_of_patience(thread);
    drop(model);
    revoke_for_one(engine, strategy, overdue.as_slice());
    let in_cycle = || engine.model.borrow().kept_in_cycle();
    while revoke_for_one(engine, strategy, &in_cycle()) {}
}

/// Revokes what one of these threads waits for, as the strategy picks; whether there was one.
fn revoke_for_one(engine: &Engine, strategy: &mut dyn Strategy, kept: &[ThreadId]) -> bool {
    let chosen = match *kept {
        [] => return false,
        [only] => only,
        _ => pick(engine, strategy, kept),
    };
    engine.model.borrow_mut().revoke_for(chosen);
    engine.liveness.rounds.disturb();
    control::note(Note::Revocations);
    tell_released(engine, strategy);
    true
}

/// Tells of the injected locks that were released or revoked within the last step.
#[inline(never)]
fn tell_released(engine: &Engine, strategy: &mut dyn Strategy) {
    let dropped = engine.model.borrow_mut().holds.take_dropped();
    for (thread, lock) in dropped {
        let left = engine.model.borrow().holds.strongest(thread, lock);
        strategy.released(thread, lock, left);
        engine.model.borrow_mut().link(thread, explorer::memory::Link::Release(lock));
        if left.is_none() {
            engine.follow(|follower| follower.add(Record::Released(thread, lock)));
        }
        if let Some(races) = engine.races.clocks.borrow_mut().as_mut() {
            races.released(thread, lock);
        }
    }
}

/// When nobody can go on: frees whoever can be freed, after which all are to be looked at again. `Err` when the execution is over. Where
/// locks can be taken away in several ways, the strategy picks one: a part of the step that left nobody able to go on.
#[inline(never)]
fn free_somebody(engine: &Engine, strategy: &mut dyn Strategy) -> Result<(), Box<Ended>> {
    if engine.model.borrow().alive().next().is_none() {
        end_as_last(engine)?;
        return Ok(());
    }
    let outside = outside::is_awaited(engine);
    if outside && outside::wait(engine, Patience::Short) {
        return Ok(());
    }
    let mut model = engine.model.borrow_mut();
    if model.free_timeouts() || model.let_hope() {
        return Ok(());
    }
    let kept = model.kept_waiting();
    drop(model);
    if engine.recheck_spinning() || revoke_for_one(engine, strategy, &kept) {
        return Ok(());
    }
    if engine.timers.borrow_mut().alarm_ends_wait(&engine.model.borrow()) {
        return ring_alarm(engine, &mut engine.model.borrow_mut());
    }
    if engine.model.borrow_mut().release_held_event() {
        return Ok(());
    }
    if engine.model.borrow_mut().wake_held() {
        return Ok(());
    }
    if engine.search.to_wake.take().is_some_and(|thread| engine.model.borrow_mut().wake_spuriously(thread)) {
        return Ok(());
    }
    let model = engine.model.borrow();
    if model.awaits_signal() {
        control::note(Note::Signals);
    }
    let failed = deadlock::of(&model, &Vec::from_iter(model.alive()));
    if (control::has_noted(Note::SignalDescriptors) || engine.timers.borrow().has_others) && failed.kind == FailureKind::DeadlockCondition {
        // A thread that waits for a descriptor may wait for a signal of another thread, which would have come; and so would that of a timer.
        let why = "its threads may wait for a signal of a POSIX timer or through a signalfd, which atomfix does not deliver";
        let unjudged = Failed::new(FailureKind::StepLimit, failed.thread, failed.site, why);
        // The answers of a server are judged afterwards.
        return Err(Box::new(if engine.serves() { Ended::Passed } else { Ended::Failed(unjudged) }));
    }
    drop(model);
    if outside && !matches!(failed.kind, FailureKind::DeadlockLock | FailureKind::DeadlockSelf) && outside::wait(engine, Patience::Endless)
    {
        return Ok(());
    }
    Err(Box::new(Ended::Failed(stuck_tasks::with_tasks(failed, &engine.model.borrow(), &mut engine.tasks.borrow_mut()))))
}

/// Fires the alarm, unless the search has to restart with scheduling points for signals.
#[cold]
fn ring_alarm(engine: &Engine, model: &mut Model) -> Result<(), Box<Ended>> {
    if !(habits::learn(engine, Habit::Interrupts) & habits::learn(engine, Habit::SignalsForAll)) {
        return Err(Box::new(Ended::Learnt));
    }
    engine.timers.borrow_mut().ring_alarm(model);
    Ok(())
}

/// All threads have ended, so the process ends as by `exit`: the initial thread lives on to run what that runs. The C library has the last
/// thread do so; which one that is shows in nothing else.
fn end_as_last(engine: &Engine) -> Result<(), Box<Ended>> {
    let initial = ThreadId(0);
    engine.model.borrow_mut().revive(initial);
    for child in 1..engine.model.borrow().threads.len() {
        let kind = EventKind::Join { child: ThreadId::new(child) };
        engine.note_step(initial, &Event { kind, range: None, object: None, site: None });
    }
    match engine.resume(initial, 0) {
        Stop::Point => Ok(()),
        stop => Err(ended(engine, initial, stop)),
    }
}

/// How a thread has ended the execution.
#[inline(never)]
fn ended(engine: &Engine, thread: ThreadId, stop: Stop) -> Box<Ended> {
    engine.follow(|follower| follower.ended_by = Some(thread));
    Box::new(match stop {
        Stop::Point | Stop::Prefix => control::broken("a point is no end"),
        Stop::Exited(0) => Ended::Passed,
        Stop::Exited(panic::STATUS) if let Some(failed) = panic::failure() => Ended::Failed(failed),
        Stop::Exited(status) => Ended::Failed(by_status(engine, thread, status)),
        Stop::Failed(failed) => Ended::Failed(failed),
        Stop::NeedLenders => Ended::NeedLenders,
        Stop::Learnt => Ended::Learnt,
        Stop::NeedFork(why) => Ended::NeedFork(why),
    })
}

/// Who of these goes on.
fn pick(engine: &Engine, strategy: &mut dyn Strategy, threads: &[ThreadId]) -> ThreadId {
    let option = strategy.pick(&Pick::Value { options: u32::try_from(threads.len()).unwrap_or(u32::MAX) });
    let mut recorder = engine.recorder.borrow_mut();
    let at = recorder.steps.len().saturating_sub(1);
    recorder.pick(at, option);
    threads.get(option as usize).copied().unwrap_or(threads[0])
}

/// What the execution does next depends on this, on memory, and on the strategy alone.
fn state(engine: &Engine, digest: &mut Digest) {
    engine.model.borrow_mut().digest(digest);
    for fiber in engine.execution.fibers.borrow().iter() {
        fiber.stood.get().hash(digest);
    }
}
