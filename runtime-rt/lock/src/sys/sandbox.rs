//! Whether a seccomp filter may punish system calls that the original program never makes.
//!
//! Once confined, the runtime reads no thread's clock, for which libc cannot answer without the kernel.

use core::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};

use super::call::{Arguments, call};
use super::clock::Nanoseconds;

static CONFINED: AtomicBool = AtomicBool::new(false);
/// Optional calls under way: a filter can be installed for all threads at once.
static CALLS: AtomicU32 = AtomicU32::new(0);

/// Before a filter is installed. Waits for optional calls under way, but at most a second: a jump or a fork may have abandoned one.
pub(crate) fn confine() {
    if !CONFINED.swap(true, SeqCst) {
        (0..1000).take_while(|_| CALLS.load(SeqCst) != 0).for_each(|_| super::futex::nap(Nanoseconds::milliseconds(1)));
    }
}

pub(crate) fn is_confined() -> bool {
    CONFINED.load(SeqCst)
}

/// Makes a system call, or fails with `ENOSYS` if the process is confined.
///
/// # Safety
/// As `call`.
#[inline(never)]
pub(crate) unsafe fn optional(number: libc::c_long, arguments: Arguments) -> isize {
    CALLS.fetch_add(1, SeqCst);
    // SAFETY: the caller's duty.
    let result = if is_confined() { -(libc::ENOSYS as isize) } else { unsafe { call(number, arguments) } };
    CALLS.fetch_sub(1, SeqCst);
    result
}
