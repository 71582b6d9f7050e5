//! How often each lock has held a thread back, and for how long. That is counted only for statistics.

use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

use crate::protocol::lock::Lock;
use crate::sys::clock::now;
use crate::{options, statistics, table};

/// For the first so many locks: the waits, and their nanoseconds in all threads.
static WAITS: [[AtomicU64; 2]; 1024] = [const { [const { AtomicU64::new(0) }; 2] }; _];

/// Runs a wait for a lock.
#[inline(never)]
pub(crate) fn count(lock: &Lock, wait: &mut dyn FnMut()) {
    let Some([waits, time]) = WAITS.get(table::number(lock)).filter(|_| options::statistics()) else { return wait() };
    let began = now();
    wait();
    waits.fetch_add(1, Relaxed);
    time.fetch_add(now().since(began).0, Relaxed);
    statistics::write_if_due();
}

/// Those of the lock of this number, and their microseconds.
pub(crate) fn of(number: usize) -> [u64; 2] {
    WAITS.get(number).map_or([0; 2], |[waits, time]| [waits.load(Relaxed), time.load(Relaxed) / 1000])
}
