//! Thread and process IDs, and whether another thread is alive or running.

use super::call::call;
use super::sandbox::optional;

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

/// This thread's `pthread_t`.
pub(crate) fn handle() -> usize {
    // SAFETY: the call has no preconditions.
    usize::try_from(unsafe { libc::pthread_self() }).unwrap_or(0)
}

/// Whether the thread of this number is on no processor now: its clock counts nanoseconds. No if the kernel may not be asked.
#[cold]
pub(crate) fn stands_still(tid: u32) -> bool {
    super::clock::cpu_of(tid).is_some_and(|first| super::clock::cpu_of(tid) == Some(first))
}

/// How often this thread has lost its processor while it could run, unless the kernel may not be asked.
#[inline(never)]
pub(crate) fn preemptions() -> Option<u32> {
    // SAFETY: all-zero is a value of this structure of integers.
    let mut usage = unsafe { core::mem::zeroed::<libc::rusage>() };
    // SAFETY: the kernel writes the live `usage` only.
    let result = unsafe { optional(libc::SYS_getrusage, [libc::RUSAGE_THREAD as usize, (&raw mut usage).expose_provenance(), 0, 0, 0, 0]) };
    u32::try_from(usage.ru_nivcsw & 0xffff_ffff).ok().filter(|_| result == 0)
}

/// Whether the process has never had a second thread.
#[inline(always)]
pub(crate) fn is_alone() -> bool {
    unsafe extern "C" {
        safe static __libc_single_threaded: core::sync::atomic::AtomicU8;
    }
    __libc_single_threaded.load(core::sync::atomic::Ordering::Relaxed) != 0
}
