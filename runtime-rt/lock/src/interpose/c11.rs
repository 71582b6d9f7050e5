//! C11 threads, which glibc does not lead through the POSIX symbols. A `mtx_t` is a `pthread_mutex_t`, a `thrd_t` a `pthread_t`.

use core::ffi::c_int;

use super::define::{interpose, interpose_blocking};
use super::joining;
use crate::hooks;
use crate::process;
use crate::protocol::graph::Blocked;

pub use super::condition::{cnd_timedwait, cnd_wait};
pub use super::mutex::{mtx_lock, mtx_timedlock};

interpose! {
    /// Waits for a thread's end.
    fn thrd_join(thread: usize, result: usize) -> c_int,
    // SAFETY: the caller's duty, passed on.
    |original| joining(thread, || unsafe { original(thread, result) })
}

interpose_blocking! {
    /// Sleeps.
    fn thrd_sleep(time: usize, left: usize) -> c_int,
    Some(Blocked::Sleep)
}

interpose! {
    /// Ends this thread, as `pthread_exit` does.
    fn thrd_exit(result: c_int) -> (),
    |original| {
        if let Some(me) = process::rouse() {
            hooks::repair(me);
            hooks::leave_frames(me, |_| true);
        }
        // SAFETY: the caller's duty, passed on. It does not return.
        unsafe { original(result) }
    }
}
