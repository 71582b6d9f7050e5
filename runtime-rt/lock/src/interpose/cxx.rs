//! Functions of libstdc++ and libc++ that lock or wait out of line. Their callers are redirected, so the C++ library needs no interposition.
//!
//! In both libraries a `mutex` and a `condition_variable` begin with the POSIX object, a `unique_lock` with the address of its mutex, and a
//! `thread` with its handle. After an error the original is called, which meets the same error and throws.
#![expect(non_snake_case, reason = "mangled names")]

use core::ffi::c_int;
use core::sync::atomic::{AtomicU8, Ordering};

use super::condition::pthread_cond_wait;
use super::define::{interpose, interpose_blocking};
use super::join::pthread_join;
use super::mutex::{pthread_mutex_lock, pthread_mutex_trylock, pthread_mutex_unlock};
use crate::protocol::graph::Blocked;

/// Defines `condition_variable::wait` and `thread::join` of one library.
macro_rules! interpose_threads {
    ($wait:ident, $join:ident) => {
        interpose! {
            /// Waits for a condition.
            fn $wait(condition: usize, lock: &usize) -> (),
            |original| {
                // SAFETY: the caller's condition variable and mutex.
                if unsafe { pthread_cond_wait(condition, *lock) } != 0 {
                    // SAFETY: the caller's duty, passed on.
                    unsafe { original(condition, lock) }
                }
            }
        }
        interpose! {
            /// Waits for a thread's end.
            fn $join(thread: *mut usize) -> (),
            |original| {
                // SAFETY: the caller's object.
                let handle = unsafe { thread.read() };
                // SAFETY: a handle that is not zero is that of a joinable thread.
                if handle != 0 && unsafe { pthread_join(handle, 0) } == 0 {
                    // SAFETY: the caller's object.
                    unsafe { thread.write(0) }
                } else {
                    // SAFETY: the caller's duty, passed on.
                    unsafe { original(thread) }
                }
            }
        }
    };
}

interpose_threads!(_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE, _ZNSt6thread4joinEv);
interpose_threads!(_ZNSt3__118condition_variable4waitERNS_11unique_lockINS_5mutexEEE, _ZNSt3__16thread4joinEv);

/// Defines libstdc++'s waits for a future.
macro_rules! interpose_futures {
    ($($name:ident),*) => {$(
        interpose_blocking! {
            /// Waits while a word has a value, perhaps until a time.
            fn $name(this: usize, word: usize, value: u32, is_timed: bool, seconds: i64, nanoseconds: i64) -> bool, Some(Blocked::Meet);
        }
    )*};
}

interpose_futures!(
    _ZNSt28__atomic_futex_unsigned_base19_M_futex_wait_untilEPjjbNSt6chrono8durationIlSt5ratioILl1ELl1EEEENS2_IlS3_ILl1ELl1000000000EEEE,
    _ZNSt28__atomic_futex_unsigned_base26_M_futex_wait_until_steadyEPjjbNSt6chrono8durationIlSt5ratioILl1ELl1EEEENS2_IlS3_ILl1ELl1000000000EEEE
);

interpose_blocking! {
    /// Begins to initialize a static local, or waits for the thread that does: then the guard's second byte is set.
    fn __cxa_guard_acquire(guard: &[AtomicU8; 2]) -> c_int, (guard[1].load(Ordering::Relaxed) != 0).then_some(Blocked::Meet);
    /// libc++'s `future::wait`.
    fn _ZNSt3__117__assoc_sub_state4waitEv(state: usize) -> (), Some(Blocked::Meet);
    /// The wait in libc++'s `future::get`.
    fn _ZNSt3__117__assoc_sub_state10__sub_waitERNS_11unique_lockINS_5mutexEEE(state: usize, lock: usize) -> (), Some(Blocked::Meet);
}

interpose! {
    /// libc++'s `mutex::lock`.
    fn _ZNSt3__15mutex4lockEv(mutex: usize) -> (),
    |original| {
        // SAFETY: the caller's mutex.
        if unsafe { pthread_mutex_lock(mutex) } != 0 {
            // SAFETY: as above.
            unsafe { original(mutex) }
        }
    }
}

interpose! {
    /// libc++'s `mutex::try_lock`.
    fn _ZNSt3__15mutex8try_lockEv(mutex: usize) -> bool {
        // SAFETY: the caller's mutex.
        unsafe { pthread_mutex_trylock(mutex) == 0 }
    }
}

interpose! {
    /// libc++'s `mutex::unlock`.
    fn _ZNSt3__15mutex6unlockEv(mutex: usize) -> () {
        // SAFETY: the caller's mutex.
        unsafe { pthread_mutex_unlock(mutex) };
    }
}
