//! Sleeping until a word changes.

use core::sync::atomic::AtomicU32;

use super::call::call;
use super::clock::Nanoseconds;

/// Sleeps while the word has this value, at most for this long. May return early for no reason.
pub fn wait(word: &AtomicU32, value: u32, longest: Nanoseconds) {
    wait_at(core::ptr::from_ref(word).addr(), value, longest);
}

/// The same for an address that may be no longer mapped. Returns whether the word there had the value.
pub(super) fn wait_at(address: usize, value: u32, longest: Nanoseconds) -> bool {
    let time = longest.timespec();
    let operation = libc::FUTEX_WAIT | libc::FUTEX_PRIVATE_FLAG;
    let arguments = [address, usize::try_from(operation).unwrap_or(0), value as usize, core::ptr::from_ref(&time).addr(), 0, 0];
    // SAFETY: the time is alive, and the kernel checks the address; it reads them only.
    let error = unsafe { call(libc::SYS_futex, arguments) }.wrapping_neg();
    [0, libc::ETIMEDOUT, libc::EINTR].iter().any(|&after_wait| error == after_wait as isize)
}

/// Wakes the one thread that sleeps on the word.
pub fn wake(word: &AtomicU32) {
    wake_up_to(word, 1);
}

/// Wakes all threads that sleep on the word.
pub fn wake_all(word: &AtomicU32) {
    wake_up_to(word, i32::MAX as usize);
}

/// Sleeps for this long, or until a signal.
pub fn nap(length: Nanoseconds) {
    wait(&AtomicU32::new(0), 0, length);
}

/// Wakes so many of the threads that sleep on the word.
pub fn wake_up_to(word: &AtomicU32, threads: usize) {
    let operation = libc::FUTEX_WAKE | libc::FUTEX_PRIVATE_FLAG;
    let arguments = [core::ptr::from_ref(word).addr(), usize::try_from(operation).unwrap_or(0), threads, 0, 0, 0];
    // SAFETY: the word is alive; the kernel does not write it.
    let _ = unsafe { call(libc::SYS_futex, arguments) };
}
