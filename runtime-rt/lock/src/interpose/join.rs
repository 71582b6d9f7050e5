//! Waiting for a thread's end.

use core::ffi::c_int;

use super::define::{interpose, original};
use super::{holds_something, joining};

/// The result of the call, if it does not have to wait and this thread holds something; otherwise nothing was done.
///
/// # Safety
/// As `pthread_tryjoin_np`.
unsafe fn ended(thread: usize, result: usize) -> Option<c_int> {
    if !holds_something() {
        return None;
    }
    let attempt = original!(pthread_tryjoin_np(usize, usize) -> c_int);
    // SAFETY: the caller's thread and place for its result.
    let tried = unsafe { attempt(thread, result) };
    (tried != libc::EBUSY).then_some(tried)
}

/// Defines functions that wait for a thread's end. One that has ended keeps nobody waiting, so that is tried first.
macro_rules! interpose_join {
    ($($(#[$doc:meta])* fn $name:ident($($argument:ident: $type:ty),*);)*) => {$(
        interpose! {
            $(#[$doc])*
            fn $name(thread: usize, result: usize $(, $argument: $type)*) -> c_int,
            |original| {
                // SAFETY: the caller's thread and place for its result.
                if let Some(ended) = unsafe { ended(thread, result) } {
                    return ended;
                }
                // SAFETY: the caller's duty, passed on.
                joining(thread, || unsafe { original(thread, result $(, $argument)*) })
            }
        }
    )*};
}

interpose_join! {
    /// Waits for a thread's end.
    fn pthread_join();
    /// Waits for a thread's end until a time.
    fn pthread_timedjoin_np(until: usize);
    /// Waits for a thread's end until a time on a clock.
    fn pthread_clockjoin_np(clock: c_int, until: usize);
}

interpose! {
    /// Waits for a thread's end, of C11.
    fn thrd_join(thread: usize, result: usize) -> c_int,
    // SAFETY: the caller's duty, passed on.
    |original| joining(thread, || unsafe { original(thread, result) })
}
