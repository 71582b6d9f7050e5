//! Detaches the engine in a child that the program forks, so that the child runs and exits natively.
//!
//! Not here: children that share our memory (`vfork`, `posix_spawn`), which only start another program; and the fork driver's own children
//! (`fork`). A child made by a raw `syscall` instruction does not get its signal mask restored.

use core::ffi::c_int;
use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

use super::signals;
use crate::engine::kernel::actions;
use crate::engine::runtime::instance::{Engine, uninstall};
use crate::sys::call::restore_signals;

/// What the thread that forked had blocked.
static BLOCKED: AtomicU64 = AtomicU64::new(0);

/// Before the fork: the engine's memory is one with that of the child, which must not touch it.
pub(crate) fn prepare(engine: &Engine) {
    BLOCKED.store(engine.model.borrow().threads[engine.current().index()].blocked, Relaxed);
}

/// In the child: the engine goes, and the kernel is told what the program wants of signals.
pub(crate) fn begin() {
    uninstall();
    signals::give_back();
    actions::give_back();
}

/// In the child, when it is back in the program: until then, the kernel itself may still put back which signals are blocked.
pub(crate) fn settle() {
    begin();
    restore_signals(BLOCKED.load(Relaxed));
}

/// In the child: its only thread has come to its end, or `main` has.
pub(crate) fn end(status: c_int) -> ! {
    // SAFETY: ends the process, as the C library would here.
    unsafe { libc::exit(status) }
}
