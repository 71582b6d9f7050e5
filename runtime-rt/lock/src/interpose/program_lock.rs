//! Wrappers for the program's reader-writer locks. A thread keeps its injected locks while it waits for one, since a protected region may
//! span critical sections. It releases them if the owner waits, directly or not, for this thread. The wait is published, so that other
//! waiters can follow it in the wait-for graph.
//!
//! To learn whether it will wait, a thread with injected locks tries the lock first. Other threads just read its state, as for a mutex.

use core::ffi::c_int;

use super::define::{interpose, original};
use super::{begin_lock, end_lock, is_involved};
use crate::budget::live::{self, Call};
use crate::process;
use crate::protocol::graph::{Blocked, TO_READ};
use crate::sys;

fn to_read(lock: usize) -> Blocked {
    Blocked::Rwlock(lock | TO_READ)
}

/// Whether a call is unlikely to wait. glibc's first word counts readers from bit 3, and has bit 1 set for a writer.
///
/// # Safety
/// `lock` is alive.
#[inline(always)]
unsafe fn seems_free(lock: usize, wanted: Blocked) -> bool {
    // SAFETY: the caller's lock.
    let word = unsafe { sys::mutex::peek(lock) };
    if wanted == to_read(0) { word & 2 == 0 } else { word < 2 }
}

/// A lock that says itself who owns it.
#[inline(always)]
fn owning(result: c_int, _: usize) -> c_int {
    result
}

/// A lock that only counts its readers. Who has one for reading must be known before it first takes an injected lock.
#[inline(always)]
fn reading(result: c_int, lock: usize) -> c_int {
    match process::me() {
        Some(me) if result == 0 && me.thread.begin_first_reading(lock) => 0,
        _ => reading_among_others(result, lock),
    }
}

#[inline(never)]
extern "C" fn reading_among_others(result: c_int, lock: usize) -> c_int {
    if let (0, Some(me)) = (result, process::me_or_register()) {
        me.thread.begin_reading(lock);
    }
    result
}

/// Defines functions that take a lock: tried first with `$try`, then waited for.
macro_rules! interpose_lock {
    ($($(#[$doc:meta])* fn $name:ident($lock:ident: usize $(, $argument:ident: $type:ty)*), $try:ident, $blocked:path, $taken:ident $(, $clock:expr, $until:ident)?;)*) => {$(
        interpose! {
            $(#[$doc])*
            fn $name($lock: usize $(, $argument: $type)*) -> c_int,
            |original| {
                #[inline(never)]
                unsafe extern "C" fn carefully($lock: usize $(, $argument: $type)*) -> c_int {
                    live::tick(Call::Lock);
                    // SAFETY: the caller's deadline.
                    let may_try = true $(&& unsafe { super::is_deadline($clock, $until) })?;
                    // SAFETY: the function takes the caller's lock and nothing else.
                    let tried = if may_try { unsafe { original!($try(usize) -> c_int)($lock) } } else { libc::EBUSY };
                    if tried != libc::EBUSY {
                        return $taken(tried, $lock);
                    }
                    let blocking = begin_lock($blocked($lock));
                    // SAFETY: the caller's duty, passed on.
                    let result = unsafe { original!($name(usize $(, $type)*) -> c_int)($lock $(, $argument)*) };
                    end_lock(blocking);
                    $taken(result, $lock)
                }
                // SAFETY: the caller's lock.
                if !unsafe { seems_free($lock, $blocked(0)) } || is_involved() || live::is_due(Call::Lock) {
                    // SAFETY: the caller's duty, passed on.
                    return unsafe { carefully($lock $(, $argument)*) };
                }
                // SAFETY: as above.
                $taken(unsafe { original($lock $(, $argument)*) }, $lock)
            }
        }
    )*};
}

interpose_lock! {
    /// Takes a reader-writer lock for reading.
    fn pthread_rwlock_rdlock(lock: usize), pthread_rwlock_tryrdlock, to_read, reading;
    /// Takes a reader-writer lock for writing.
    fn pthread_rwlock_wrlock(lock: usize), pthread_rwlock_trywrlock, Blocked::Rwlock, owning;
    /// Takes a reader-writer lock for reading, or gives up at a time.
    fn pthread_rwlock_timedrdlock(lock: usize, until: usize), pthread_rwlock_tryrdlock, to_read, reading, libc::CLOCK_REALTIME, until;
    /// Takes a reader-writer lock for writing, or gives up at a time.
    fn pthread_rwlock_timedwrlock(lock: usize, until: usize), pthread_rwlock_trywrlock, Blocked::Rwlock, owning, libc::CLOCK_REALTIME, until;
    /// Takes a reader-writer lock for reading, or gives up at a time on a clock.
    fn pthread_rwlock_clockrdlock(lock: usize, clock: c_int, until: usize), pthread_rwlock_tryrdlock, to_read, reading, clock, until;
    /// Takes a reader-writer lock for writing, or gives up at a time on a clock.
    fn pthread_rwlock_clockwrlock(lock: usize, clock: c_int, until: usize), pthread_rwlock_trywrlock, Blocked::Rwlock, owning, clock, until;
}

interpose! {
    /// Takes a reader-writer lock for reading, if that is possible at once.
    fn pthread_rwlock_tryrdlock(lock: usize) -> c_int,
    |original| {
        // SAFETY: the caller's duty, passed on.
        let result = unsafe { original(lock) };
        reading(result, lock)
    }
}

interpose! {
    /// Gives a reader-writer lock back.
    fn pthread_rwlock_unlock(lock: usize) -> c_int,
    |original| {
        if let Some(me) = process::me() {
            me.thread.end_reading(lock);
        }
        // SAFETY: the caller's duty, passed on.
        unsafe { original(lock) }
    }
}
