//! Thread and process IDs, and whether another thread is alive or asleep.

use super::call::call;
use super::sandbox::{has_unseen_filter, optional};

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

/// Whether the thread of this number is in a wait that a signal can interrupt: not descheduled, stopped, or waiting for a disk. No if
/// `/proc` does not say.
#[cold]
pub(crate) fn sleeps(tid: u32) -> bool {
    // Opening files is what a filter most often forbids.
    if has_unseen_filter() {
        return false;
    }
    // The number takes the place of the last slashes.
    let mut path = *b"/proc/self/task////////////stat\0";
    let digits = core::iter::successors(Some(tid), |rest| Some(rest / 10).filter(|&rest| rest != 0));
    path[16..26].iter_mut().rev().zip(digits).for_each(|(place, rest)| *place = b'0' + (rest % 10) as u8);
    // SAFETY: the kernel reads the zero-terminated path, which is absolute.
    let file = unsafe { optional(libc::SYS_openat, [0, path.as_ptr().addr(), libc::O_CLOEXEC as usize, 0, 0, 0]) };
    let Ok(file) = usize::try_from(file) else { return false };
    // "NUMBER (NAME) STATE", with a name of at most 15 bytes, and then numbers.
    let mut text = [0_u8; 32];
    // SAFETY: the kernel writes the live `text` only.
    let _ = unsafe { optional(libc::SYS_read, [file, text.as_mut_ptr().addr(), text.len(), 0, 0, 0]) };
    // SAFETY: the descriptor is this function's own.
    let _ = unsafe { optional(libc::SYS_close, [file, 0, 0, 0, 0, 0]) };
    text.iter().rposition(|&byte| byte == b')').and_then(|end| text.get(end + 2)) == Some(&b'S')
}

/// Whether the process has never had a second thread.
#[inline(always)]
pub(crate) fn is_alone() -> bool {
    unsafe extern "C" {
        safe static __libc_single_threaded: core::sync::atomic::AtomicU8;
    }
    __libc_single_threaded.load(core::sync::atomic::Ordering::Relaxed) != 0
}
