//! POSIX and C11 mutexes. A thread keeps its injected locks while it waits for one, and shows the wait for cycle detection.
//!
//! A thread that gets a mutex which another thread has reserved unlocks it, waits, and repeats its call. That includes `trylock` and
//! timed locks: a delay is a schedule of the original program, a failure might not be.

use core::ffi::c_int;
use core::sync::atomic::Ordering;

use super::next::{Next, interpose, original};
use super::{begin_lock, end_lock};
use crate::budget::live::{self, Call};
use crate::process;
use crate::protocol::entry::Entry;
use crate::protocol::graph::Blocked;
use crate::scopes::reserve;
use crate::scopes::wait::Wait;
use crate::sys::mutex::Mutex;

/// libc's functions for one family of mutexes. Both return 0 for success.
pub(super) struct Family {
    lock: &'static Next,
    try_lock: &'static Next,
    unlock: &'static Next,
    busy: c_int,
    /// What a condition wait returns when its time is up.
    pub(super) timed_out: c_int,
}

pub(super) static POSIX: Family = Family {
    lock: original!(Next::new(c"pthread_mutex_lock")),
    try_lock: original!(Next::new(c"pthread_mutex_trylock")),
    unlock: original!(Next::new(c"pthread_mutex_unlock")),
    busy: libc::EBUSY,
    timed_out: libc::ETIMEDOUT,
};

/// With glibc's `thrd_busy` and `thrd_timedout`.
pub(super) static C11: Family = Family {
    lock: original!(Next::new(c"mtx_lock")),
    try_lock: original!(Next::new(c"mtx_trylock")),
    unlock: original!(Next::new(c"mtx_unlock")),
    busy: 1,
    timed_out: 4,
};

#[inline(always)]
fn call(function: &Next, mutex: Mutex) -> c_int {
    // SAFETY: each function of a family takes a live mutex and nothing else.
    unsafe { function.call(mutex.address()) }
}

impl Family {
    /// Locks, ignoring reservations. Trying first tells whether there is a wait to show.
    #[inline(always)]
    pub(super) fn lock(&self, mutex: Mutex) -> c_int {
        let blocking = move || call(self.lock, mutex);
        // With one thread, glibc's lock needs no atomic instruction, but its trylock does.
        if crate::sys::thread::is_alone() {
            return blocking();
        }
        let tried = if mutex.can_be_tried() { call(self.try_lock, mutex) } else { self.busy };
        if tried == self.busy { contended(mutex, blocking) } else { tried }
    }

    /// Unlocks, reserving nothing.
    #[inline(always)]
    pub(super) fn unlock(&self, mutex: Mutex) -> c_int {
        call(self.unlock, mutex)
    }

    /// Finishes a locking call of the program that returned `result`; `again` repeats it.
    #[inline(always)]
    fn finish(&self, mutex: Mutex, result: c_int, again: impl Fn() -> c_int) -> c_int {
        let is_plain = result != 0 || mutex.spare().load(Ordering::Relaxed) == 0 && reserve::pinned().is_none();
        if is_plain { result } else { self.finish_hinted(mutex, again) }
    }

    /// The common cases need no stack frame.
    #[inline(never)]
    fn finish_hinted(&self, mutex: Mutex, again: impl Fn() -> c_int) -> c_int {
        let Some(me) = process::me().filter(|&me| reserve::is_clear(me, mutex)) else { return self.finish_tracked(mutex, again) };
        if me.thread.scopes.state().is_pinned() {
            me.thread.scopes.locked(mutex.address());
        }
        0
    }

    #[inline(never)]
    fn finish_tracked(&self, mutex: Mutex, again: impl Fn() -> c_int) -> c_int {
        let result = if reserve::of_another_thread(mutex).is_some() { self.await_reservations(mutex, &again) } else { 0 };
        if let (0, Some(me)) = (result, reserve::pinned()) {
            me.thread.scopes.locked(mutex.address());
        }
        result
    }

    /// With the mutex held: returns 0 once it is held and not reserved by another thread, or the error of `lock`.
    #[inline(never)]
    pub(super) fn await_reservations(&self, mutex: Mutex, lock: &dyn Fn() -> c_int) -> c_int {
        let mut wait = Wait::default();
        // A thread that is taking a recursive mutex waits for all its holds, so the later ones must not wait for that thread.
        while let Some(blocker) = reserve::of_another_thread(mutex).filter(|_| !mutex.is_relocked()) {
            let Some(me) = process::me_or_register().filter(|me| me.slot() != blocker.slot) else { break };
            self.unlock(mutex);
            wait.until_released(me, blocker, Entry::reservation(mutex.address()));
            let result = lock();
            if result != 0 {
                return result;
            }
        }
        0
    }

    #[inline(never)]
    fn unlock_pinned(&self, mutex: Mutex) -> c_int {
        if let Some(me) = process::me() {
            reserve::before_unlock(me, mutex);
        }
        self.unlock(mutex)
    }
}

#[cold]
#[inline(never)]
fn contended(mutex: Mutex, blocking: impl Fn() -> c_int) -> c_int {
    let shown = begin_lock(Blocked::Mutex(mutex.address()));
    let result = blocking();
    end_lock(shown);
    result
}

/// Defines the three basic functions of a family.
macro_rules! interpose_family {
    ($family:ident: $lock:ident, $try_lock:ident, $unlock:ident) => {
        interpose! {
            /// Locks a mutex.
            fn $lock(mutex: usize) -> c_int {
                // SAFETY: the caller's mutex.
                let mutex = unsafe { Mutex::at(mutex) };
                live::tick(Call::Lock);
                $family.finish(mutex, $family.lock(mutex), move || $family.lock(mutex))
            }
        }
        interpose! {
            /// Locks a mutex unless it is locked.
            fn $try_lock(mutex: usize) -> c_int {
                // SAFETY: the caller's mutex.
                let mutex = unsafe { Mutex::at(mutex) };
                $family.finish(mutex, call($family.try_lock, mutex), move || call($family.try_lock, mutex))
            }
        }
        interpose! {
            /// Unlocks a mutex.
            fn $unlock(mutex: usize) -> c_int {
                // SAFETY: the caller's mutex, which is not used after it was unlocked.
                let mutex = unsafe { Mutex::at(mutex) };
                if reserve::pinned().is_none_or(|me| reserve::before_simple_unlock(me, mutex)) {
                    $family.unlock(mutex)
                } else {
                    $family.unlock_pinned(mutex)
                }
            }
        }
    };
}

interpose_family!(POSIX: pthread_mutex_lock, pthread_mutex_trylock, pthread_mutex_unlock);
interpose_family!(C11: mtx_lock, mtx_trylock, mtx_unlock);

/// Defines a function that locks with a deadline. It is not tried first, which would hide an invalid clock.
macro_rules! interpose_timed {
    ($family:ident: fn $name:ident($($argument:ident: $type:ty),*), $symbol:literal) => {
        interpose! {
            /// Locks a mutex, or fails at a deadline.
            fn $name(address: usize, $($argument: $type),*) -> c_int,
            Next::new($symbol),
            |original| {
                // SAFETY: the caller's mutex.
                let mutex = unsafe { Mutex::at(address) };
                // SAFETY: the caller's arguments.
                let lock = || contended(mutex, || unsafe { original(address, $($argument),*) });
                match lock() {
                    0 => $family.finish_tracked(mutex, lock),
                    error => error,
                }
            }
        }
    };
}

interpose_timed!(POSIX: fn pthread_mutex_timedlock(until: usize), c"pthread_mutex_timedlock");
interpose_timed!(POSIX: fn pthread_mutex_clocklock(clock: c_int, until: usize), c"pthread_mutex_clocklock");
interpose_timed!(C11: fn mtx_timedlock(until: usize), c"mtx_timedlock");
