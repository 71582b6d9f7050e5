//! `SIGPIPE` for a thread that blocks it. The kernel knows only the mask of the one OS thread, which is empty.

use super::tcp::SENDING;
use crate::engine::points::handlers::{self, IGNORE};
use crate::engine::points::interrupts;
use crate::engine::runtime::instance::Engine;
use crate::gate::perform::bit;
use crate::sys::call::{self, Errno, system_call};

/// While the engine is suspended: makes a call. Also returns whether it has raised a `SIGPIPE` that the thread blocks.
pub(super) fn catch(engine: &Engine, number: libc::c_long, call: impl FnOnce() -> Result<usize, Errno>) -> (Result<usize, Errno>, bool) {
    let pipe = bit(libc::SIGPIPE);
    if !SENDING.contains(&number) || engine.model.borrow().threads[engine.current().index()].blocked & pipe == 0 {
        return (call(), false);
    }
    let (before, no_time) = (call::block(pipe), [0_u64; 2]);
    let arguments = [(&raw const pipe).expose_provenance(), 0, no_time.as_ptr().expose_provenance(), 8, 0, 0];
    let result = call();
    // SAFETY: the kernel only reads the set and the time.
    let is_raised = result == Err(Errno(libc::EPIPE)) && unsafe { system_call(libc::SYS_rt_sigtimedwait, arguments) }.is_ok();
    call::restore_signals(before);
    (result, is_raised)
}

/// In a fiber: makes that signal pending.
pub(super) fn keep(engine: &Engine) {
    if handlers::on_delivery(engine, libc::SIGPIPE).handler != IGNORE {
        interrupts::raise(engine, libc::SIGPIPE);
    }
}
