//! Noticing that the program confines itself with seccomp, through `prctl` or `syscall` (as libseccomp does).
//!
//! Under a filter the runtime makes fewer system calls. Strict mode allows none of them, nor reading the clock, so its thread takes no locks.

use core::ffi::{c_int, c_long};

use super::define::interpose;
use crate::held::{self, FENCES};
use crate::process::{self, DOMAIN};
use crate::tls;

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
        FENCES.suspend(&DOMAIN);
        held::confine();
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
