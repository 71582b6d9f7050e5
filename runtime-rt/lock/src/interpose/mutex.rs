//! Wrappers for POSIX and C11 mutexes. A thread keeps its injected locks while it waits for one, and publishes the wait for cycle
//! detection.
//!
//! A thread that gets a mutex which another thread has reserved unlocks it, waits, and repeats its call. For a repair, even `trylock` and timed
//! locks wait: the original program could be delayed here, but perhaps could not fail. A precaution's reservation they revoke instead.
//! No call fails just because another thread has locked the mutex briefly, only to find it reserved.
//!
//! A thread without injected locks calls libc directly if the mutex looks free, or if all injected locks can pause. Its wait is then not
//! published, so a deadlock through it ends only when a lock pauses or times out. While `tracking` is off, no call looks for
//! a reservation. A lock call tests that after libc has returned, since it may have slept there.

use core::ffi::c_int;
use core::sync::atomic::Ordering;

use super::define::{interpose, original};
use super::take::await_owner;
use super::{begin_lock, end_lock};
use crate::budget::meetings::Behind;
use crate::budget::summary::{ACTIVITY, HAS_PAUSED, NEEDS_NOTHING, SHOWS_ALL_WAITS, is_tracking};
use crate::budget::{newcomers, tracking};
use crate::process;
use crate::protocol::activity::LIVE;
use crate::protocol::entry::Entry;
use crate::protocol::graph::Blocked;
use crate::protocol::lock::{Cause, Me};
use crate::revoke::revoke_entry;
use crate::scopes::wait::Wait;
use crate::scopes::{reserve, stuck, takers};
use crate::sys::mutex::Mutex;
use crate::turns::{Conflict, spin};

type Function = unsafe extern "C" fn(usize) -> c_int;

/// How long the program expects a call to take.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Call {
    /// Any time.
    Waits,
    /// No time, or until a deadline.
    Tries,
}

/// libc's functions for one family of mutexes. Both return 0 for success.
pub(super) struct Family {
    lock: Function,
    try_lock: Function,
    unlock: Function,
    busy: c_int,
    /// What a timed call returns when its time is up.
    pub(super) timed_out: c_int,
}

pub(super) static POSIX: Family = Family {
    lock: original!(pthread_mutex_lock(usize) -> c_int),
    try_lock: original!(pthread_mutex_trylock(usize) -> c_int),
    unlock: original!(pthread_mutex_unlock(usize) -> c_int),
    busy: libc::EBUSY,
    timed_out: libc::ETIMEDOUT,
};

/// With glibc's `thrd_busy` and `thrd_timedout`.
pub(super) static C11: Family = Family {
    lock: original!(mtx_lock(usize) -> c_int),
    try_lock: original!(mtx_trylock(usize) -> c_int),
    unlock: original!(mtx_unlock(usize) -> c_int),
    busy: 1,
    timed_out: 4,
};

#[inline(always)]
fn call(function: Function, mutex: Mutex) -> c_int {
    // SAFETY: each function of a family takes a live mutex and nothing else.
    unsafe { function(mutex.address()) }
}

impl Family {
    /// Locks, ignoring reservations. Trying first tells whether there is a wait to show.
    #[inline(never)]
    pub(super) fn lock(&self, mutex: Mutex) -> c_int {
        let blocking = move || call(self.lock, mutex);
        // With one thread, glibc's lock needs no atomic instruction, but its trylock does.
        if crate::sys::thread::is_alone() {
            return blocking();
        }
        if !mutex.can_be_tried() {
            return contended(mutex, blocking);
        }
        let mut tried = call(self.try_lock, mutex);
        if tried == self.busy && becomes_free(mutex) {
            tried = call(self.try_lock, mutex);
        }
        if tried == self.busy { contended(mutex, blocking) } else { tried }
    }

    /// Unlocks, reserving nothing.
    #[inline(always)]
    pub(super) fn unlock(&self, mutex: Mutex) -> c_int {
        call(self.unlock, mutex)
    }

    /// The program's call of the lock function.
    #[inline(always)]
    fn lock_for_program(&self, mutex: Mutex) -> c_int {
        let word = ACTIVITY.word();
        if word & NEEDS_NOTHING != 0 {
            return call(self.lock, mutex);
        }
        if word & (LIVE | HAS_PAUSED) != 0 && tracking::is_due() {
            tracking::review(&process::DOMAIN, stuck::is_empty);
        }
        if word & HAS_PAUSED != 0 && newcomers::is_expected(mutex.address()) {
            newcomers::at_mutex(mutex.address());
        }
        let me = if word & (LIVE | SHOWS_ALL_WAITS) == 0 { None } else { process::me_inline() };
        // Reading a contended mutex before the lock call costs a transfer of its cache line.
        if word & SHOWS_ALL_WAITS != 0 && !mutex.seems_free() || me.is_some_and(|me| me.thread.is_involved()) {
            return Self::lock_carefully(mutex, self);
        }
        let result = call(self.lock, mutex);
        if result != 0 || !reserve::is_possible() || reserve::is_clear(me, mutex) { result } else { Self::finish_unclear(mutex, self) }
    }

    /// The mutex comes first, here and below, so that it stays in its register.
    #[inline(never)]
    extern "C" fn lock_carefully(mutex: Mutex, family: &Self) -> c_int {
        Self::finish(mutex, family.lock(mutex), family)
    }

    /// The program's call of `trylock`, which a spinning lock makes in a loop.
    #[inline(always)]
    fn try_lock_for_program(&self, mutex: Mutex) -> c_int {
        let result = call(self.try_lock, mutex);
        let is_settled = match result {
            _ if !is_tracking() => true,
            0 => reserve::pinned().is_none() && reserve::is_clear(process::me(), mutex),
            _ => !takers::exist(),
        };
        if is_settled { result } else { self.settle(mutex, result, self.busy, &|| call(self.try_lock, mutex)) }
    }

    /// Finishes a call of the lock function. The common cases need no stack frame.
    #[inline(never)]
    extern "C" fn finish(mutex: Mutex, result: c_int, family: &Self) -> c_int {
        if result != 0 {
            return result;
        }
        let me = process::me();
        if !reserve::is_clear(me, mutex) {
            return Self::finish_unclear(mutex, family);
        }
        if let Some(me) = me.filter(|me| me.thread.scopes.state().is_pinned()) {
            me.thread.scopes.locked(mutex.address());
        }
        0
    }

    #[inline(never)]
    extern "C" fn finish_unclear(mutex: Mutex, family: &Self) -> c_int {
        family.finish_tracked(mutex, Call::Waits, &|| family.lock(mutex))
    }

    /// Finishes a locking call that succeeded; `again` repeats it.
    #[inline(always)]
    fn finish_tracked(&self, mutex: Mutex, call: Call, again: &dyn Fn() -> c_int) -> c_int {
        let result = if reserve::is_possible() { self.await_reservations(mutex, call, again) } else { 0 };
        if let (0, Some(me)) = (result, reserve::pinned()) {
            me.thread.scopes.locked(mutex.address());
        }
        result
    }

    /// Finishes the program's call of a function that has returned `first`, and returns `refusal` if the mutex stays locked.
    #[inline(never)]
    fn settle(&self, mutex: Mutex, first: c_int, refusal: c_int, function: &dyn Fn() -> c_int) -> c_int {
        #[inline(never)]
        fn repeated(mut result: c_int, mutex: Mutex, refusal: c_int, function: &dyn Fn() -> c_int) -> c_int {
            while result == refusal && outlasts_passing_owner(mutex) {
                result = function();
            }
            result
        }
        match repeated(first, mutex, refusal, function) {
            0 => self.finish_tracked(mutex, Call::Tries, &|| repeated(function(), mutex, refusal, function)),
            error => error,
        }
    }

    /// With the mutex held: returns 0 once it is held and not reserved by another thread, or the error of `lock`.
    #[inline(never)]
    pub(super) fn await_reservations(&self, mutex: Mutex, call: Call, lock: &dyn Fn() -> c_int) -> c_int {
        let Some((first, me)) = reserve::of_another_thread(mutex).and_then(|first| Some((first, process::me_or_register()?))) else {
            return 0;
        };
        let mut wait = Wait::default();
        wait.delay.at_entry(me, None, Behind::entry(me, first));
        let outer = me.thread.stands_back.swap(mutex.address(), Ordering::SeqCst);
        let result = self.stand_back(me, mutex, call, lock, &mut wait);
        me.thread.stands_back.store(outer, Ordering::SeqCst);
        result
    }

    #[inline(always)]
    fn stand_back(&self, me: Me, mutex: Mutex, call: Call, lock: &dyn Fn() -> c_int, wait: &mut Wait) -> c_int {
        while let Some(blocker) = reserve::of_another_thread(mutex) {
            // A loop that reserves the mutex anew before each unlock would keep this thread out for ever.
            if wait.ends_starvation(me, blocker) {
                break;
            }
            if wait.outlasts(me, blocker) {
                continue;
            }
            if call == Call::Tries && reserve::is_of_guess(blocker) {
                revoke_entry(me.domain, blocker, Cause::Timeout);
                continue;
            }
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
    extern "C" fn unlock_tracked(mutex: Mutex, family: &Self) -> c_int {
        if reserve::pinned().is_none_or(|me| reserve::before_simple_unlock(me, mutex)) {
            family.unlock(mutex)
        } else {
            Self::unlock_carefully(mutex, family)
        }
    }

    #[inline(never)]
    extern "C" fn unlock_carefully(mutex: Mutex, family: &Self) -> c_int {
        if let Some(me) = reserve::pinned() {
            reserve::before_unlock(me, mutex);
        }
        family.unlock(mutex)
    }
}

/// Waits for a moment without showing it, unless other threads sleep for the mutex already. Showing a wait takes so long that a busy mutex
/// would change hands each time.
#[cold]
#[inline(never)]
fn becomes_free(mutex: Mutex) -> bool {
    let Some(me) = process::me().filter(|me| !me.thread.can_block_others() && !mutex.may_have_sleepers()) else { return false };
    // An error-checking mutex refuses its own owner.
    if mutex.owner() == me.thread.tid.load(Ordering::Relaxed) {
        return false;
    }
    let mut conflict = Conflict::default();
    conflict.give_way(me);
    spin(&|| !mutex.is_locked())
}

/// After a refusal: waits while the owner may yet stand back for a reservation. Returns whether the call is to be repeated.
fn outlasts_passing_owner(mutex: Mutex) -> bool {
    let is_passing = || reserve::may_stand_back(mutex) && stuck::cause(mutex).is_none();
    let outlasts = |me: Me| {
        mutex.owner() != me.thread.tid.load(Ordering::Relaxed)
            && await_owner(me, None, mutex, &|| mutex.is_locked() && is_passing()).is_none()
    };
    reserve::is_possible() && is_passing() && process::me_or_register().is_some_and(outlasts)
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
        /// Locks a mutex.
        ///
        /// # Safety
        /// As the library's function with this name.
        #[cfg_attr(all(not(target_arch = "x86_64"), panic = "abort"), unsafe(export_name = concat!("__atomfix_instead_of_", stringify!($lock))))]
        pub unsafe extern "C" fn $lock(mutex: usize) -> c_int {
            // SAFETY: the caller's mutex.
            $family.lock_for_program(unsafe { Mutex::at(mutex) })
        }
        // What that does while the word of `ACTIVITY` is zero, in nine instructions. The compiler folds no atomic load into a test.
        #[cfg(all(target_arch = "x86_64", panic = "abort"))]
        core::arch::global_asm!(
            concat!(".pushsection .text.__atomfix_instead_of_", stringify!($lock), ",\"ax\",@progbits"),
            concat!(".globl __atomfix_instead_of_", stringify!($lock)),
            concat!(".type __atomfix_instead_of_", stringify!($lock), ", @function"),
            ".balign 16",
            concat!("__atomfix_instead_of_", stringify!($lock), ":"),
            ".cfi_startproc",
            "endbr64",
            "cmp dword ptr [rip + {activity}], 0",
            "jne {general}",
            "push rdi", ".cfi_adjust_cfa_offset 8",
            concat!("call qword ptr [rip + ", stringify!($lock), "@GOTPCREL]"),
            "pop rdi", ".cfi_adjust_cfa_offset -8",
            "cmp dword ptr [rip + {activity}], 0",
            "jnz 2f",
            "ret",
            "2: mov esi, eax",
            "lea rdx, [rip + {family}]",
            "jmp {finish}",
            ".cfi_endproc",
            concat!(".size __atomfix_instead_of_", stringify!($lock), ", . - __atomfix_instead_of_", stringify!($lock)),
            ".popsection",
            activity = sym ACTIVITY, general = sym $lock, family = sym $family,
            finish = sym Family::finish,
        );
        interpose! {
            /// Locks a mutex unless it is locked.
            fn $try_lock(mutex: usize) -> c_int {
                // SAFETY: the caller's mutex.
                $family.try_lock_for_program(unsafe { Mutex::at(mutex) })
            }
        }
        interpose! {
            /// Unlocks a mutex.
            fn $unlock(mutex: usize) -> c_int {
                // SAFETY: the caller's mutex, which is not used after it was unlocked.
                let mutex = unsafe { Mutex::at(mutex) };
                if is_tracking() { Family::unlock_tracked(mutex, &$family) } else { $family.unlock(mutex) }
            }
        }
    };
}

interpose_family!(POSIX: pthread_mutex_lock, pthread_mutex_trylock, pthread_mutex_unlock);
interpose_family!(C11: mtx_lock, mtx_trylock, mtx_unlock);

/// Defines a function that locks with a deadline. It is not tried first, which would hide an invalid clock.
macro_rules! interpose_timed {
    ($family:ident: fn $name:ident($($argument:ident: $type:ty),*)) => {
        interpose! {
            /// Locks a mutex, or fails at a deadline.
            fn $name(address: usize, $($argument: $type),*) -> c_int,
            |original| {
                // SAFETY: the caller's mutex.
                let mutex = unsafe { Mutex::at(address) };
                // SAFETY: the caller's arguments.
                let function = || contended(mutex, || unsafe { original(address, $($argument),*) });
                $family.settle(mutex, function(), $family.timed_out, &function)
            }
        }
    };
}

interpose_timed!(POSIX: fn pthread_mutex_timedlock(until: usize));
interpose_timed!(POSIX: fn pthread_mutex_clocklock(clock: c_int, until: usize));
interpose_timed!(C11: fn mtx_timedlock(until: usize));
