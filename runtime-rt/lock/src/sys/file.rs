//! What a descriptor is open on. Asked of the kernel, since the program may have an `fstat` of its own.

use core::ffi::c_int;

/// The status of an open file. `None`: it is not open, or the process is confined.
pub(crate) fn status(descriptor: c_int) -> Option<libc::stat> {
    // SAFETY: all-zero is a value of this structure of integers.
    let mut status = unsafe { core::mem::zeroed::<libc::stat>() };
    let arguments = [usize::try_from(descriptor).ok()?, c"".as_ptr().addr(), (&raw mut status).addr(), libc::AT_EMPTY_PATH as usize, 0, 0];
    // SAFETY: the kernel reads the empty name and writes the live `status`.
    (unsafe { super::sandbox::optional(libc::SYS_newfstatat, arguments) } == 0).then_some(status)
}
