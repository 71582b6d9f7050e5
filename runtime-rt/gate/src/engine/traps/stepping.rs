//! Handles the timer and single-step signals that are used to detect spin loops in prebuilt code (`liveness::lap`).

use core::ffi::c_void;

use explorer::protocol::page::{Note, Word};

use super::landing;
use crate::engine::host::control;
use crate::engine::liveness::lap::Shown;
use crate::engine::runtime::instance::{Engine, running};
use crate::sys::signal::{self, Handler};
use crate::sys::trap::{self, RIP};
use crate::sys::{guarded, text};

/// At a tick or a breakpoint: begins to follow the interrupted thread, unless the program has taken `SIGTRAP` from `ours`.
pub(super) fn begin(context: *mut c_void, ours: Handler) {
    let is_in_prebuilt = text::is_foreign(next(context) as u64);
    let Some(engine) = running().filter(|engine| is_in_prebuilt && engine.is_at_rest() && !engine.prebuilt.probe.is_on()) else { return };
    let progress = [control::get(Word::Steps), engine.with_current(|fiber| fiber.accesses.get())];
    let may_wait = engine.points.habits.is_current() && !engine.model.borrow().is_alone();
    if may_wait && engine.aside(|| may_follow(context) && signal::has(libc::SIGTRAP, ours)) {
        trap::step_singly(context, engine.prebuilt.probe.begin(progress, trap::hash(context)));
    }
}

/// In the handler of `SIGTRAP`, after an instruction that was followed.
pub(super) fn follow(engine: &Engine, context: *mut c_void) {
    let probe = &engine.prebuilt.probe;
    let shown = if may_follow(context) { probe.follow(trap::hash(context)) } else { Shown::Work };
    if trap::is_pause(next(context)) {
        probe.pause.set(Some(next(context)));
    }
    if shown != Shown::Nothing {
        probe.end();
        trap::step_singly(context, false);
    }
    if shown == Shown::Spin {
        // A child process would die of a breakpoint.
        if let Some(pause) = probe.pause.take().filter(|_| !control::has_noted(Note::Forks)) {
            engine.prebuilt.pauses.borrow_mut().insert(pause);
            trap::break_at_pause(pause);
        }
        wait(engine, context);
    }
}

/// In that handler: whether the thread has come to one of our breakpoints.
pub(super) fn is_at_pause(engine: &Engine, context: *mut c_void) -> bool {
    engine.prebuilt.pauses.borrow().contains(&next(context).wrapping_sub(1))
}

fn next(context: *mut c_void) -> usize {
    usize::try_from(trap::registers(context)[RIP]).unwrap_or(0)
}

/// In a handler: has the interrupted thread wait for others before it goes on.
pub(super) fn wait(engine: &Engine, context: *mut c_void) {
    if trap::is_possible() {
        engine.prebuilt.probe.end();
        trap::step_singly(context, false);
        engine.prebuilt.probe.has_found.set(true);
        landing::land(trap::registers(context));
    }
}

/// Not into instrumented code or the kernel, and not over an instruction that would keep a copy of the flags.
fn may_follow(context: *mut c_void) -> bool {
    let next = next(context);
    !text::is_code(next as u64) && !matches!([next, next + 1].map(guarded::byte), [None | Some(0x9c), _] | [Some(0x0f), Some(0x05)])
}
