//! The process and thread IDs that the program sees. The process ID is the real one, which in a sandbox is the same in every run of one
//! driver, or a constant if the schedule has `page::FIXED_PROCESS_ID`.
//!
//! The constant is larger than any real ID, so a call in which it is not translated back cannot reach another process.
//! Not handled: `/proc` paths that contain the constant, and IDs that the program read before `main`.

use explorer::threads::MAX_THREADS;

use crate::engine::kernel::call::{Call, thread};
use crate::engine::kernel::row::Caveat;
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::Engine;
use crate::sys::call::process;

const FIXED: usize = 4_200_000;

/// The ID that the program is told. Its threads have the following ones.
pub(crate) fn read(engine: &Engine) -> usize {
    engine.syscalls.sandboxed.needs_keeper.set(true);
    engine.syscalls.has_read_process_id.set(true);
    if engine.points.habits.has(Habit::FixedProcessId) { FIXED } else { process() }
}

/// A call with the real IDs in place of fixed ones.
pub(crate) fn real(engine: &Engine, mut call: Call) -> Call {
    if engine.points.habits.has(Habit::FixedProcessId) {
        for &at in call.row().ids {
            let id = &mut call.arguments[at];
            *id = id.checked_sub(FIXED).filter(|&thread| thread < MAX_THREADS).map_or(*id, |thread| process() + thread);
        }
    }
    call
}

/// Calls about how a thread is to run name it by its number. The kernel knows none that `gettid` gave, and what it is asked of the caller,
/// 0, holds for the one OS thread that runs them all.
pub(crate) fn as_caller(engine: &Engine, call: Call) -> Call {
    let is_thread = |at: usize| call.row().ids.contains(&at) && thread(&engine.model.borrow(), call.arguments[at]).is_some();
    match call.row().caveat {
        Caveat::Gets(Some(at)) | Caveat::Sets(Some(at)) if is_thread(at) => call.with(at, 0),
        _ => call,
    }
}
