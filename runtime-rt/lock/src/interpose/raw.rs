//! System calls that programs make through libc's `syscall`: a futex wait is how C++20's atomics, semaphores, latches and barriers
//! wait, in code that libstdc++'s headers put into the program. Not here: calls that libc has functions for.
//!
//! The number of arguments is not known here; all that there may be are passed on, as libc itself does.

use core::ffi::{c_int, c_long};

use super::define::interpose;
use super::{begin_blocking, end_blocking};
use crate::protocol::graph::Blocked;

/// As `SYS_io_getevents`, under another signal mask; the crate `libc` does not know it.
#[cfg(target_arch = "x86_64")]
const SYS_IO_PGETEVENTS: c_long = 333;
#[cfg(not(target_arch = "x86_64"))]
const SYS_IO_PGETEVENTS: c_long = 292;

/// Calls that wait and that libc has no function for. A futex word is not read to see whether it has changed: it may be unmapped, which
/// the kernel answers with an error.
fn blocked(number: c_long, operation: usize) -> Option<Blocked> {
    const WAITS: [c_int; 5] =
        [libc::FUTEX_WAIT, libc::FUTEX_WAIT_BITSET, libc::FUTEX_WAIT_REQUEUE_PI, libc::FUTEX_LOCK_PI, libc::FUTEX_LOCK_PI2];
    match number {
        libc::SYS_futex if c_int::try_from(operation & 0xffff).is_ok_and(|low| WAITS.contains(&(low & libc::FUTEX_CMD_MASK))) => {
            Some(Blocked::Meet)
        }
        libc::SYS_futex_waitv => Some(Blocked::Meet),
        libc::SYS_io_getevents | SYS_IO_PGETEVENTS | libc::SYS_io_uring_enter => Some(Blocked::Poll),
        _ => None,
    }
}

interpose! {
    /// Makes a system call.
    fn syscall(number: c_long, a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> c_long,
    |original| {
        let blocking = begin_blocking(blocked(number, b));
        // SAFETY: the caller's duty, passed on.
        let result = super::seccomp::watching(number, [a, b, c], || unsafe { original(number, a, b, c, d, e, f) });
        end_blocking(blocking);
        result
    }
}
