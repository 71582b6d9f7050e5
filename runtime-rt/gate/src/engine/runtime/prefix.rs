//! The common prefix: what `main` does before it creates a thread is the same in every execution, so the restore driver runs it once.
//!
//! The prefix is part of the first step. When it ends, the driver takes a new memory snapshot and the engine's own state is copied. Later
//! executions still take the first step, but their initial thread resumes at the end of the prefix. Strategies see no difference.
//!
//! If the gate is preloaded into a prebuilt program, the prefix is never discarded, and executions fork from its end (`drivers::host`).
//!
//! Not kept: a prefix that is short, has a step (a sleep), or uses a descriptor or a random number; nor any prefix while a tool such as the
//! race detector must see every access.

use alloc::vec::Vec;

use model::event::Range;

use super::fiber::Fiber;
use super::habits::Habit;
use super::instance::{Engine, Stop};
use super::lifetimes::Before;
use crate::engine::kernel::timers::Timers;
use crate::gate::model::Model;

/// What one thread can change in the engine without a step, and without a system call that the restore driver cannot undo.
pub(crate) struct Prefix {
    /// The habits that it ran with; `None` for a host's.
    habits: Option<u64>,
    entropy: u64,
    fiber: Fiber,
    model: Model,
    lifetimes: Before,
    timers: Timers,
    printed: Vec<u8>,
    /// Memory that streams were given.
    given: Vec<Range>,
    /// Whose state in the kernel was asked for.
    asked: u64,
    clock_reads: (u64, u64),
}

/// In a fiber that is about to create a thread: ends the prefix here, if it has `least` accesses.
/// Returns in each execution that goes on from it.
#[inline]
pub(crate) fn end(engine: &Engine, least: u64) {
    if (engine.prebuilt.is_starting.get() && !engine.serves()) || (engine.liveness.rounds.next_step() == 1 && is_to_be_kept(engine, least))
    {
        engine.leave(Stop::Prefix);
        load(engine);
    }
}

/// Whether something follows an execution from its first access on.
fn is_watched(engine: &Engine) -> bool {
    engine.points.wants_each.get() || engine.races.clocks.borrow().is_some() || engine.points.sampling.is_on()
}

fn is_to_be_kept(engine: &Engine, least: u64) -> bool {
    let here = 0_u8;
    engine.with_current(|fiber| fiber.ordinal() >= least)
        && engine.restorer.covers((&raw const here).expose_provenance())
        && engine.execution.prefix.borrow().is_none()
        && engine.model.borrow().calls() == 0
        && engine.syscalls.names.borrow().0.is_empty()
        && !is_watched(engine)
        && !engine.syscalls.has_drawn.get()
        && engine.tasks.borrow().live.is_empty()
        && !engine.points.habits.has(Habit::Interrupts)
}

/// In the engine, when the fiber has stopped at [`end`]: keeps the prefix, and lets the fiber go on.
#[cold]
pub(crate) fn keep(engine: &Engine) -> Stop {
    let is_of_host = engine.prebuilt.is_starting.get();
    if is_of_host {
        // Its start varies with its caches, so it must not show in the numbers of accesses. Nor is it the place of a later failure.
        engine.with_current(Fiber::forget_accesses);
    }
    engine.restorer.advance();
    engine.shadow.borrow_mut().keep_prefix();
    *engine.execution.prefix.borrow_mut() = Some(Prefix {
        habits: (!is_of_host).then(|| engine.points.habits.all()),
        entropy: if is_of_host { engine.syscalls.entropy.get() } else { 0 },
        fiber: engine.with_current(Clone::clone),
        model: engine.model.borrow().clone(),
        lifetimes: engine.points.lifetimes.keep(),
        timers: engine.timers.borrow().clone(),
        printed: if is_of_host { Vec::new() } else { engine.libraries.printed.end_of(usize::MAX) },
        given: engine.libraries.streams.given.borrow().clone(),
        asked: engine.unseen.own_state.asked.get(),
        clock_reads: engine.unseen.clock_reads.get(),
    });
    engine.libraries.printed.clear();
    if is_of_host { Stop::Learnt } else { engine.resume(engine.current(), 0) }
}

/// In the fiber, once the first step has been performed on an empty model.
#[cold]
fn load(engine: &Engine) {
    let Some(prefix) = &*engine.execution.prefix.borrow() else { return };
    engine.model.borrow_mut().go_on_from(&prefix.model);
    engine.syscalls.entropy.update(|seed| seed.wrapping_add(prefix.entropy));
    engine.with_current(|fiber| fiber.quick_until.set(0));
    engine.points.lifetimes.go_on_from(&prefix.lifetimes);
    engine.timers.borrow_mut().clone_from(&prefix.timers);
    engine.libraries.printed.add(&prefix.printed);
    engine.libraries.streams.given.borrow_mut().clone_from(&prefix.given);
    engine.unseen.own_state.asked.set(prefix.asked);
    engine.unseen.clock_reads.set(prefix.clock_reads);
}

/// Before an execution: forgets a prefix that would now run otherwise.
#[inline]
pub(crate) fn review(engine: &Engine) {
    let is_stale = |prefix: &Prefix| prefix.habits != Some(engine.points.habits.all()) || is_watched(engine);
    if engine.execution.prefix.borrow().as_ref().is_some_and(is_stale) {
        forget(engine);
    }
}

/// An execution begins: gives it an initial thread that stands at the end of the prefix. `false` if there is none.
#[inline]
pub(crate) fn add_fiber(engine: &Engine) -> bool {
    let Some(prefix) = &*engine.execution.prefix.borrow() else { return false };
    // The last spare one was the initial thread's in every execution, so references to it on the stack stay right.
    let Some(mut fiber) = engine.execution.spare.borrow_mut().pop() else { return false };
    (*fiber).clone_from(&prefix.fiber);
    engine.execution.fibers.borrow_mut().push(fiber);
    true
}

/// Between executions: the next one begins at `main` again.
pub(crate) fn forget(engine: &Engine) {
    if engine.execution.prefix.borrow_mut().take_if(|prefix| prefix.habits.is_some()).is_some() {
        engine.restorer.rewind();
        engine.shadow.borrow_mut().forget_prefix();
        engine.points.lifetimes.forget_kept();
    }
}
