//! How often each lock has held a thread back, and for how long. That is counted only for statistics.

use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

use crate::budget::statistics;
use crate::protocol::lock::Lock;
use crate::sys::clock::now;
use crate::{options, table};

/// For the first so many locks: the waits, and their nanoseconds in all threads.
static WAITS: [[AtomicU64; 2]; 256] = [const { [const { AtomicU64::new(0) }; 2] }; _];

/// Before a wait: its time, or 0 if nothing is counted.
#[inline(never)]
pub(crate) fn begin() -> u64 {
    if options::statistics() { now().0 } else { 0 }
}

/// After it.
#[inline(never)]
pub(crate) fn end(lock: &Lock, began: u64) {
    if let Some([waits, time]) = WAITS.get(table::number(lock)).filter(|_| began != 0) {
        waits.fetch_add(1, Relaxed);
        time.fetch_add(now().0.saturating_sub(began), Relaxed);
        statistics::write_if_due();
    }
}

/// Those of the lock of this number, and their microseconds.
pub(crate) fn of(number: usize) -> [u64; 2] {
    WAITS.get(number).map_or([0; 2], |[waits, time]| [waits.load(Relaxed), time.load(Relaxed) / 1000])
}
