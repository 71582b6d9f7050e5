//! Gives each thread of an execution a fiber, and runs its start routine there.

use alloc::boxed::Box;
use core::ffi::c_void;

use explorer::protocol::page::Note;
use explorer::threads::MAX_THREADS;
use model::ids::ThreadId;
use model::report::FailureKind;

use super::{lenders, reuse};
use crate::engine::host::control;
use crate::engine::host::failure::Failed;
use crate::engine::points::endings::{end_process, end_thread};
use crate::engine::points::quick::SPELL;
use crate::engine::runtime::fiber::{Fiber, Lender, Routine};
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::{Engine, Stop, running};
use crate::engine::runtime::prefix;
use crate::engine::traps::child;
use crate::sys::switch::{StackPointer, prepare};
use crate::sys::unwind;

/// In a fiber that is about to create a thread: ends the prefix, and the execution if that would be one too many.
pub(crate) fn make_room(engine: &Engine) {
    engine.look_at_libraries();
    prefix::end(engine, SPELL);
    if engine.model.borrow().expected(engine.current()) >= MAX_THREADS {
        control::note(Note::TooManyThreads);
        let message = alloc::format!("the execution creates more than the {MAX_THREADS} threads that can be explored");
        let failed = Failed::new(FailureKind::StepLimit, Some(engine.current()), None, &message);
        engine.leave_for_good(Stop::Failed(failed));
    }
}

/// In a fiber that has created a thread, in the same step: gives it a fiber. Its identity; `None` when no parked thread is left to lend
/// its own.
pub(crate) fn equip(engine: &Engine, child: ThreadId, routine: Routine) -> Option<libc::pthread_t> {
    if engine.prebuilt.is_starting.get() {
        // A server's start cannot be made again.
        engine.aside(|| lenders::ensure(&mut engine.execution.lenders.borrow_mut(), child.index()));
    }
    let lender = engine.execution.lenders.borrow().get(child.index().checked_sub(1)?).copied()?;
    let name = engine.with_current(|creator| creator.told.name.get());
    if engine.points.habits.has(Habit::ReusesThreads) {
        reuse::refresh(engine, child, lender);
    }
    add_fiber(engine, child, lender, Some(routine));
    engine.execution.fibers.borrow()[child.index()].told.name.set(name);
    if engine.execution.fibers.borrow()[child.index()].stops_next.get() {
        control::note(Note::UnseenAtomics);
        engine.prebuilt.has_threads.set(true);
        engine.with_current(Fiber::stop_next);
    }
    let mut model = engine.model.borrow_mut();
    model.threads[child.index()].name(lender.identity);
    if engine.points.habits.has(Habit::SignalsForAll) {
        model.threads[child.index()].word = model.threads[0].word;
    }
    Some(lender.identity)
}

pub(super) fn add_fiber(engine: &Engine, thread: ThreadId, lender: Lender, routine: Option<Routine>) {
    engine.note_thread(thread);
    // SAFETY: a parked thread's free stack, or the initial thread's below our caller in `start`.
    let stack: StackPointer = unsafe { prepare(lender.stack, entry) };
    if let Some(fiber) = engine.execution.fibers.borrow_mut().get_mut(thread.index()) {
        return fiber.reuse(stack, lender, routine);
    }
    let fiber = match engine.execution.spare.borrow_mut().pop() {
        Some(mut fiber) => {
            fiber.renew(stack, lender, routine);
            fiber
        }
        None => Box::new(Fiber::new(stack, lender, routine)),
    };
    engine.execution.fibers.borrow_mut().push(fiber);
}

/// The first thing that a fiber runs.
extern "C" fn entry() -> ! {
    let Some(engine) = running() else { control::broken("a fiber runs without an engine") };
    crate::engine::overlap::workers::start(engine);
    let routine = engine.with_current(|fiber| fiber.routine);
    let routine = routine.unwrap_or(Routine { function: run_main, argument: core::ptr::null_mut() });
    // SAFETY: the routine is the program's.
    let result = unsafe { unwind::run(routine.function, routine.argument) };
    if running().is_none() {
        child::end(0);
    }
    end_thread(engine, result)
}

/// Where a fiber goes on whose stack was unwound, or a forked child.
pub(crate) extern "C" fn unwound() -> ! {
    let Some(engine) = running() else { child::end(0) };
    let result = engine.with_current(|fiber| fiber.result.get());
    end_thread(engine, result)
}

/// The program's `main`, after which the process ends.
extern "C" fn run_main(_: *mut c_void) -> *mut c_void {
    let Some(engine) = running() else { control::broken("main runs without an engine") };
    let main = crate::engine::overlap::argument::removed(engine);
    let status = (main.function)(main.count, main.arguments, main.environment);
    if running().is_none() {
        child::end(status);
    }
    end_process(engine, status)
}
