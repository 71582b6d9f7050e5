//! Thread and process IDs, and whether another thread is alive.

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

/// This thread's `pthread_t`.
pub(crate) fn handle() -> usize {
    // SAFETY: the call has no preconditions.
    usize::try_from(unsafe { libc::pthread_self() }).unwrap_or(0)
}

/// Whether the process has never had a second thread. No if glibc is too old to say.
#[inline(always)]
pub(crate) fn is_alone() -> bool {
    #[cfg(target_arch = "x86_64")]
    {
        let flag: *const core::sync::atomic::AtomicU8;
        // SAFETY: it only loads the address of a weak symbol.
        unsafe {
            core::arch::asm!(
                ".weak __libc_single_threaded", "mov {}, qword ptr [rip + __libc_single_threaded@GOTPCREL]",
                out(reg) flag, options(nostack, preserves_flags, readonly),
            );
        }
        // SAFETY: null, or glibc's variable.
        unsafe { flag.as_ref() }.is_some_and(|flag| flag.load(core::sync::atomic::Ordering::Relaxed) != 0)
    }
    #[cfg(not(target_arch = "x86_64"))]
    false
}
