//! The time stamps of files in virtual time, if `page::VIRTUAL_FILE_TIMES` asks for that. The files themselves keep real ones.
//!
//! Only stamps from within the execution are translated. That is slow: to tell two virtual times apart, the kernel's coarse clock must tick.

use core::mem::offset_of;

use explorer::protocol::page::READS_FILE_TIMES;

use crate::engine::host::control;
use crate::engine::kernel::call::Call;
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::Engine;
use crate::sys::time::{Fraction, Nanoseconds, SECOND};
use crate::sys::{call, given, guarded};

/// The kernel's shortest tick. No program can rely on finer stamps.
const TICK: u64 = 1_000_000;

/// Before a call that may change a file.
pub(super) fn before(engine: &Engine) {
    if !engine.points.habits.has(Habit::VirtualFileTimes) {
        return;
    }
    let (now, mut instants) = (engine.model.borrow().now().0, engine.syscalls.instants.borrow_mut());
    if instants.last().is_none_or(|&(_, last)| now >= last.saturating_add(TICK)) {
        let real = call::time_by(libc::CLOCK_REALTIME);
        while call::time_by(libc::CLOCK_REALTIME_COARSE) < real {
            call::pause_for(TICK / 1000);
        }
        instants.push((real, now));
    }
}

/// After a call that has succeeded.
pub(super) fn after(engine: &Engine, call: &Call) {
    const OF_STAT: &[usize] = &[offset_of!(libc::stat, st_atime), offset_of!(libc::stat, st_mtime), offset_of!(libc::stat, st_ctime)];
    const OF_STATX: &[usize] = &[
        offset_of!(libc::statx, stx_atime),
        offset_of!(libc::statx, stx_btime),
        offset_of!(libc::statx, stx_ctime),
        offset_of!(libc::statx, stx_mtime),
    ];
    let (result, stamps) = match call.number {
        libc::SYS_stat | libc::SYS_lstat => (call.arguments[1], OF_STAT),
        libc::SYS_newfstatat if call.row().is_seen() => (call.arguments[2], OF_STAT),
        libc::SYS_statx => (call.arguments[4], OF_STATX),
        _ => return,
    };
    control::note_bit(READS_FILE_TIMES);
    for place in stamps.iter().map(|offset| result + offset) {
        if let Some(time) = translated(engine, place) {
            given::store(place, Nanoseconds(time).parts(Fraction::Nano));
        }
    }
}

fn translated(engine: &Engine, place: usize) -> Option<u64> {
    let stamp = guarded::word(place)?.checked_mul(SECOND)?.checked_add(guarded::word(place + size_of::<u64>())?)?;
    let &(_, time) = engine.syscalls.instants.borrow().iter().rfind(|&&(real, _)| real <= stamp)?;
    (stamp <= call::time_by(libc::CLOCK_REALTIME)).then_some(time)
}
