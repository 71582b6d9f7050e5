//! Serial runs: a thread that creates another waits until that one has ended or sleeps. So a test whose threads fail whenever they overlap
//! still has a passing run. The wait orders nothing, so their accesses count as concurrent.
//!
//! All threads also share one processor, so the workers of a pool overlap only where the kernel preempts one.
//!
//! Not serial: threads that wait for each other first, as at a barrier.

use core::sync::atomic::{AtomicU32, Ordering};

use crate::control::settings::SETTINGS;
use crate::sys;

/// Nanoseconds that the first creation waits at most, since the new thread may spin for its creator. The n-th waits an n²-th of it.
const LONGEST: u64 = 2_000_000_000;
/// Nanoseconds between two looks.
const PERIOD: u32 = 500_000;
/// A thread that sleeps at so many looks in a row waits for something.
const LOOKS: u32 = 3;

/// The thread that began last, by its number in the kernel.
static NEWEST: AtomicU32 = AtomicU32::new(0);
static CREATIONS: AtomicU32 = AtomicU32::new(0);

fn is_serial() -> bool {
    SETTINGS.get().is_some_and(|settings| settings.serial)
}

/// In a new thread.
pub(crate) fn arrive() {
    if is_serial() {
        // SAFETY: takes no pointers.
        NEWEST.store(u32::try_from(unsafe { sys::call(libc::SYS_gettid, [0; 6]) }).unwrap_or(0), Ordering::Relaxed);
    }
}

/// Creates a thread by a function that returns 0 on success, and in a serial run lets it go first.
pub(crate) fn create(create: impl FnOnce() -> libc::c_int) -> libc::c_int {
    let earlier = NEWEST.load(Ordering::Relaxed);
    if is_serial() {
        stay_on_processor();
    }
    let result = create();
    if result == 0 && is_serial() {
        let number = u64::from(CREATIONS.fetch_add(1, Ordering::Relaxed)) + 1;
        let (end, mut idle) = (sys::monotonic_time() + LONGEST / number / number, 0);
        while idle < LOOKS && sys::monotonic_time() < end {
            sys::sleep(PERIOD);
            let newest = NEWEST.load(Ordering::Relaxed);
            idle = if newest == earlier || runs(newest) { 0 } else { idle + 1 };
        }
    }
    result
}

/// Keeps this thread, and those that it creates, where it runs now. By then a program has counted its processors.
fn stay_on_processor() {
    let (mut processor, mut mask) = (0_u32, [0_u64; 16]);
    // SAFETY: a place for the number.
    unsafe { sys::call(libc::SYS_getcpu, [(&raw mut processor).expose_provenance(), 0, 0, 0, 0, 0]) };
    if let Some(word) = mask.get_mut((processor / u64::BITS) as usize) {
        *word = 1 << (processor % u64::BITS);
        // SAFETY: a mask of that size.
        unsafe { sys::call(libc::SYS_sched_setaffinity, [0, size_of_val(&mask), mask.as_ptr().expose_provenance(), 0, 0, 0]) };
    }
}

/// Whether a thread of this process is running, or could be.
fn runs(thread: u32) -> bool {
    let digits = (0..=thread.max(1).ilog10()).rev().map(|place| b"0123456789"[(thread / 10_u32.pow(place) % 10) as usize]);
    let (mut path, mut text) = ([0_u8; 40], [0_u8; 64]);
    path.iter_mut().zip(b"/proc/self/task/".iter().copied().chain(digits).chain(*b"/stat")).for_each(|(to, from)| *to = from);
    let flags = sys::bits(libc::O_RDONLY | libc::O_CLOEXEC);
    // SAFETY: a C string.
    let Ok(file) = usize::try_from(unsafe { sys::call(libc::SYS_open, [path.as_ptr().expose_provenance(), flags, 0, 0, 0, 0]) }) else {
        return false;
    };
    // SAFETY: a buffer of that length.
    unsafe { sys::call(libc::SYS_read, [file, text.as_mut_ptr().expose_provenance(), text.len(), 0, 0, 0]) };
    // SAFETY: the descriptor is ours.
    unsafe { sys::call(libc::SYS_close, [file, 0, 0, 0, 0, 0]) };
    // The state follows the name, which is in parentheses.
    text.iter().rposition(|&byte| byte == b')').is_some_and(|end| matches!(text.get(end + 2), Some(b'R' | b'D')))
}
