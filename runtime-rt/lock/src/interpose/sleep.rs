//! Waiting for time or for a signal.

use core::ffi::{c_int, c_uint};

use super::define::interpose_blocking;
use crate::protocol::graph::Blocked;

interpose_blocking! {
    /// Sleeps for seconds.
    fn sleep(seconds: c_uint) -> c_uint, Some(Blocked::Sleep);
    /// Sleeps for microseconds.
    fn usleep(microseconds: c_uint) -> c_int, Some(Blocked::Sleep);
    /// Sleeps.
    fn nanosleep(time: usize, left: usize) -> c_int, Some(Blocked::Sleep);
    /// As `nanosleep`, of C11.
    fn thrd_sleep(time: usize, left: usize) -> c_int, Some(Blocked::Sleep);
    /// Sleeps by a clock.
    fn clock_nanosleep(clock: c_int, flags: c_int, time: usize, left: usize) -> c_int, Some(Blocked::Sleep);
    /// Sleeps until a signal.
    fn pause() -> c_int, Some(Blocked::Sleep);
    /// Sleeps until a signal, under another mask.
    fn sigsuspend(mask: usize) -> c_int, Some(Blocked::Sleep);
    /// Sleeps until this signal, as of old.
    fn __xpg_sigpause(signal: c_int) -> c_int, Some(Blocked::Sleep);
    /// Takes a signal.
    fn sigwait(set: usize, signal: usize) -> c_int, Some(Blocked::Sleep);
    /// Takes a signal, with what is known of it.
    fn sigwaitinfo(set: usize, information: usize) -> c_int, Some(Blocked::Sleep);
    /// Takes a signal, or gives up after a time.
    fn sigtimedwait(set: usize, information: usize, time: usize) -> c_int, Some(Blocked::Sleep);
}
