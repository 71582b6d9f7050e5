//! Noticing that the program installs a seccomp filter, through `prctl` or `syscall` (as libseccomp does).

use core::ffi::{c_int, c_long};

use super::next::{Next, interpose};
use crate::held::OBJECTS;
use crate::process::DOMAIN;
use crate::sys;

/// Before the program's system call of this number, with its first and third arguments.
pub(super) fn before_call(number: c_long, first: usize, filter: usize) {
    let is = |operation: u32| first & 0xffff_ffff == operation as usize;
    let sets = number == libc::SYS_prctl && is(libc::PR_SET_SECCOMP.cast_unsigned())
        || number == libc::SYS_seccomp && is(libc::SECCOMP_SET_MODE_FILTER);
    // A call without a filter only asks what the kernel supports.
    if sets && filter != 0 {
        OBJECTS.fences.suspend(&DOMAIN);
        sys::sandbox::confine();
    }
}

interpose! {
    /// Changes a property of the process.
    fn prctl(operation: usize, b: usize, c: usize, d: usize, e: usize) -> c_int,
    Next::new(c"prctl"),
    |original| {
        before_call(libc::SYS_prctl, operation, c);
        // SAFETY: the caller's duty, passed on.
        unsafe { original(operation, b, c, d, e) }
    }
}
