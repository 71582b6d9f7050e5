//! Noticing that the program confines itself with seccomp, through `prctl` or `syscall` (as libseccomp does).
//!
//! Under a filter the runtime reads no thread's clock. Strict mode allows no futex and no clock at all, so its thread takes no locks.

use core::ffi::{c_int, c_long};

use super::define::interpose;
use crate::{process, sys, tls};

/// Makes the program's system call of this number, with these first arguments.
#[inline(always)]
pub(super) fn watching<T: Into<c_long> + Copy>(number: c_long, [first, second, filter]: [usize; 3], call: impl FnOnce() -> T) -> T {
    let is = |argument: usize, value: u32| argument & 0xffff_ffff == value as usize;
    let is_strict = match number {
        libc::SYS_prctl if is(first, libc::PR_SET_SECCOMP.cast_unsigned()) => is(second, libc::SECCOMP_MODE_STRICT),
        libc::SYS_seccomp if is(first, libc::SECCOMP_SET_MODE_STRICT) => true,
        libc::SYS_seccomp if is(first, libc::SECCOMP_SET_MODE_FILTER) => false,
        _ => return call(),
    };
    // A call without a filter, or for strict mode with flags, only asks what the kernel supports.
    let is_strict = is_strict && (number == libc::SYS_prctl || is(second, 0)) && !tls::is_barred();
    if is_strict {
        process::leave();
        tls::set_barred(true);
    } else if filter != 0 {
        sys::sandbox::confine();
    }
    let result = call();
    if is_strict && result.into() != 0 {
        tls::set_barred(false);
    }
    result
}

interpose! {
    /// Changes a property of the process.
    fn prctl(operation: usize, b: usize, c: usize, d: usize, e: usize) -> c_int,
    // SAFETY: the caller's duty, passed on.
    |original| watching(libc::SYS_prctl, [operation, b, c], || unsafe { original(operation, b, c, d, e) })
}
