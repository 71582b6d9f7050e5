//! A *visit*: a thread that is new to a paused precaution resumes it, so that a late thread or a rare writer finds the others locked.
//!
//! Hardened code tests whether the lock knows the thread at its place (`model::watch`). The program's own critical sections visit a
//! precaution that takes their mutex: sampled takes leave the lock's number in a table, by a hash of the mutex. A lock call that gets no
//! visit clears it, unless such calls are rare.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicU16, AtomicU64};

use super::live::{self, LOOKS};
use super::meter::{LONGEST_VISIT, Precaution, STAY};
use crate::protocol::lock::Lock;
use crate::sys::clock::{Nanoseconds, now};
use crate::sys::futex::nap;
use crate::sys::thread::tid;
use crate::{table, tls};

/// The longest wait for a thread that may have been preempted in an unlocked call: a few time slices.
const DRAIN: Nanoseconds = Nanoseconds(LONGEST_VISIT / 2);
/// A thread that comes so soon after a pause is no rare one.
const REGULAR: u64 = 1_000_000;
/// The kernel adds 50 µs.
const NAP: Nanoseconds = Nanoseconds(20_000);

/// Numbers of locks, plus one.
static TAKERS: [AtomicU16; 1024] = [const { AtomicU16::new(0) }; _];

/// Where a thread has come to a paused lock.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Entrance {
    Region,
    /// No look sees it there.
    CriticalSection,
}

/// Returns whether the lock has resumed. The thread has then waited for the calls that began unlocked.
///
/// Those leave no trace, or they would not be cheap. But they were frequent, so a sample soon shows that their thread has moved on.
#[inline(never)]
pub(crate) fn visit(one: Precaution<'_>, entrance: Entrance) -> bool {
    let Some(record) = one.record.filter(|_| !tls::is_barred()) else { return false };
    let (cost, began) = (one.cost(), now());
    // A thread that was descheduled during the last look has not been watched.
    let is_regular = one.lasted(began.0) < REGULAR && (entrance == Entrance::CriticalSection || record.has_seen(tid()));
    if is_regular || !live::resume_for_newcomer(one) {
        return false;
    }
    record.awaits_visitor.store((entrance == Entrance::CriticalSection).into(), Relaxed);
    nap(NAP);
    while one.cost() == cost && !one.is_promoted() && now().since(began) < DRAIN {
        nap(NAP);
    }
    let is_busy = one.cost() != cost;
    if LOOKS.for_newcomer(one, now().0) {
        // Another thread is then watching when this one writes.
        nap(NAP);
        // This thread may have been away for the whole look.
        LOOKS.for_newcomer(one, now().0);
    }
    record.see(tid());
    let ended = now();
    // Otherwise the samples have charged this time.
    if !is_busy {
        one.charge_wait(began.0, ended.0, || live::newly_idle(ended));
    }
    // Unless the others have left, the lock is as dear as it was.
    if is_busy {
        one.prolong_visit(STAY, ended.0);
    } else {
        record.visited.store(0, Relaxed);
    }
    true
}

#[inline(always)]
fn cell(mutex: usize) -> &'static AtomicU16 {
    &TAKERS[(mutex.wrapping_mul(0x9e37_79b1) >> 22) % TAKERS.len()]
}

/// In a sampled take.
pub(crate) fn expect_at(mutex: usize, lock: &Lock) {
    let number = u16::try_from(table::number(lock) + 1).unwrap_or(0);
    if cell(mutex).load(Relaxed) != number {
        cell(mutex).store(number, Relaxed);
    }
}

/// Whether the program is to lock a mutex through `lock_as_visitor`. It asks while some precaution is paused.
#[inline(always)]
pub(crate) fn is_expected(mutex: usize) -> bool {
    cell(mutex).load(Relaxed) != 0
}

/// Calls `lock` in a visit, if there can be one. That lasts until the thread has the mutex, however long it is kept waiting.
pub(crate) fn lock_as_visitor<T>(mutex: usize, lock: impl FnOnce() -> T) -> T {
    /// When a lock call last got no visit.
    static REFUSED: AtomicU64 = AtomicU64::new(0);
    let taker = usize::from(cell(mutex).load(Relaxed)).checked_sub(1).and_then(live::numbered);
    let visited = taker.filter(|&one| visit(one, Entrance::CriticalSection));
    if visited.is_none() {
        let time = now().0;
        // Only a sample sets the cell again, and the lock may stay paused for seconds.
        if time.saturating_sub(REFUSED.swap(time, Relaxed)) < REGULAR {
            cell(mutex).store(0, Relaxed);
        }
    }
    let result = lock();
    if let Some((one, record)) = visited.and_then(|one| Some((one, one.record?))) {
        record.awaits_visitor.store(0, Relaxed);
        one.prolong_visit(STAY, now().0);
    }
    result
}
