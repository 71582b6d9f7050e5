//! Mutexes, reader-writer locks and spin locks: who holds which instance.

use core::ffi::{c_int, c_void};

use super::{before, original, weak};
use crate::memory::shadow::Address;
use crate::process::{perturb, perturb_lock, with};
use crate::sync::hold::Holding;

before! {
    [pthread_mutex_init, pthread_rwlock_init, pthread_spin_init, mtx_init](lock: *mut c_void) {
        with(|recorder, thread, _| recorder.make_lock(thread, Address(lock.addr())));
    }
}

/// A lock was taken.
pub(super) fn taken(lock: *mut c_void, holding: Holding) {
    with(|recorder, thread, _| recorder.acquire(thread, Address(lock.addr()), holding, super::block_size));
}

/// A lock is about to be given up.
pub(super) fn given_up(lock: *mut c_void) {
    with(|recorder, thread, _| recorder.give_up(thread, Address(lock.addr())));
}

/// Whether the result of a locking function says that the caller has the lock now. glibc's `thrd_success` is 0 too.
fn has(result: c_int) -> bool {
    result == 0 || result == libc::EOWNERDEAD
}

/// Wrappers of functions that take one lock, each with the words that follow the lock among its arguments.
macro_rules! takes {
    ($($symbol:ident($($argument:ident),*): $holding:ident;)*) => {$(
        extern "C" fn $symbol(lock: *mut c_void $(, $argument: usize)*) -> c_int {
            perturb_lock();
            let function = original!($symbol(lock: *mut c_void $(, $argument: usize)*));
            // SAFETY: the program's own call, passed on.
            let result = unsafe { function(lock $(, $argument)*) };
            if has(result) {
                taken(lock, Holding::$holding);
            }
            result
        }

        weak!($symbol => $symbol);
    )*};
}

/// Wrappers of functions that give one lock up.
macro_rules! gives_up {
    ($($symbol:ident),*) => {$(
        extern "C" fn $symbol(lock: *mut c_void) -> c_int {
            given_up(lock);
            let function = original!($symbol(lock: *mut c_void));
            // SAFETY: the program's own call, passed on.
            let result = unsafe { function(lock) };
            perturb();
            result
        }

        weak!($symbol => $symbol);
    )*};
}

takes! {
    pthread_mutex_lock(): Exclusive;
    pthread_mutex_trylock(): Exclusive;
    pthread_mutex_timedlock(time): Exclusive;
    pthread_mutex_clocklock(clock, time): Exclusive;
    pthread_rwlock_rdlock(): Shared;
    pthread_rwlock_tryrdlock(): Shared;
    pthread_rwlock_timedrdlock(time): Shared;
    pthread_rwlock_clockrdlock(clock, time): Shared;
    pthread_rwlock_wrlock(): Exclusive;
    pthread_rwlock_trywrlock(): Exclusive;
    pthread_rwlock_timedwrlock(time): Exclusive;
    pthread_rwlock_clockwrlock(clock, time): Exclusive;
    pthread_spin_lock(): Exclusive;
    pthread_spin_trylock(): Exclusive;
    mtx_lock(): Exclusive;
    mtx_trylock(): Exclusive;
    mtx_timedlock(time): Exclusive;
}

gives_up!(pthread_mutex_unlock, pthread_rwlock_unlock, pthread_spin_unlock, mtx_unlock);
