//! Who this thread is, and whether another one still is.

use super::call::call;

/// This thread's number in the kernel. glibc knows it without a system call, and encodes it in the id of the thread's clock.
#[must_use]
pub fn tid() -> u32 {
    let mut clock = 0;
    // SAFETY: the call has no preconditions.
    let thread = unsafe { libc::pthread_self() };
    // SAFETY: the thread is alive, and the call writes the live `clock` only.
    unsafe { libc::pthread_getcpuclockid(thread, &raw mut clock) };
    (!(clock >> 3)).cast_unsigned()
}

/// This process's number in the kernel.
#[must_use]
pub fn pid() -> u32 {
    // SAFETY: the call takes nothing.
    let pid = unsafe { call(libc::SYS_getpid, [0; 6]) };
    u32::try_from(pid).unwrap_or(0)
}

/// Whether this process has a thread of this number. Yes if the kernel may not be asked.
#[must_use]
pub fn lives(tid: u32) -> bool {
    super::clock::thread_clock(tid).err() != Some(-(libc::EINVAL as isize))
}

/// Whether the process has never had a second thread.
#[inline(always)]
pub(crate) fn is_alone() -> bool {
    unsafe extern "C" {
        safe static __libc_single_threaded: core::sync::atomic::AtomicU8;
    }
    __libc_single_threaded.load(core::sync::atomic::Ordering::Relaxed) != 0
}
