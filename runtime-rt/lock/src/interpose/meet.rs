//! Waiting for peers: semaphores, barriers, and initializers that another thread runs. A semaphore that has a count left keeps nobody waiting, so it is tried first.

use core::ffi::c_int;
use core::sync::atomic::{AtomicI32, Ordering};

use super::define::{interpose, interpose_blocking, original};
use super::{begin_blocking, end_blocking, holds_something};
use crate::protocol::graph::Blocked;
use crate::sys::call::keeping_errno;

/// Whether the call may wait: a semaphore with a count left is taken by the question itself.
///
/// # Safety
/// `semaphore` is a semaphore.
unsafe fn is_taken(semaphore: *mut libc::sem_t) -> bool {
    // SAFETY: it takes and returns nothing. The wait is a cancellation point even if it does not block; `sem_trywait` is none.
    unsafe { original!(pthread_testcancel() -> ())() };
    // SAFETY: the caller's semaphore, and a call that does not wait.
    keeping_errno(|| unsafe { libc::sem_trywait(semaphore) }) == 0
}

/// Defines functions that take one from a semaphore.
macro_rules! interpose_semaphore {
    ($($(#[$doc:meta])* fn $name:ident($($argument:ident: $type:ty),*) $(, $clock:expr, $until:ident)?;)*) => {$(
        interpose! {
            $(#[$doc])*
            fn $name(semaphore: *mut libc::sem_t $(, $argument: $type)*) -> c_int,
            |original| {
                // SAFETY: the caller's deadline and semaphore.
                if holds_something() $(&& unsafe { super::is_deadline($clock, $until) })? && unsafe { is_taken(semaphore) } {
                    return 0;
                }
                let blocking = begin_blocking(Some(Blocked::Meet));
                // SAFETY: the caller's duty, passed on.
                let result = unsafe { original(semaphore $(, $argument)*) };
                end_blocking(blocking);
                result
            }
        }
    )*};
}

interpose_semaphore! {
    /// Takes one from a semaphore.
    fn sem_wait();
    /// Takes one from a semaphore, or gives up at a time.
    fn sem_timedwait(until: usize), libc::CLOCK_REALTIME, until;
    /// Takes one from a semaphore, or gives up at a time on a clock.
    fn sem_clockwait(clock: c_int, until: usize), clock, until;
}

interpose_blocking! {
    /// Waits until as many threads as the barrier asks for have come.
    fn pthread_barrier_wait(barrier: usize) -> c_int, Some(Blocked::Meet);
}

/// glibc's control word: the initializer runs, and has not ended.
const RUNNING: i32 = 1;
const STATE: i32 = 3;

/// Blocks if another thread runs the initializer, or had begun to.
fn initializing(control: &AtomicI32) -> Option<Blocked> {
    (control.load(Ordering::Relaxed) & STATE == RUNNING).then_some(Blocked::Meet)
}

interpose_blocking! {
    /// Runs an initializer, unless that was done, or waits for the thread that runs it.
    fn pthread_once(control: &AtomicI32, initializer: usize) -> c_int, initializing(control);
    /// As `pthread_once`, of C11.
    fn call_once(control: &AtomicI32, initializer: usize) -> (), initializing(control);
}
