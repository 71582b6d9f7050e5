//! A *visit*: a thread that is new to a paused precaution resumes it, so that a late thread or a rare writer finds the others locked.
//!
//! Hardened code tests whether the lock knows the thread at its place (`model::watch`). The program's own critical sections visit a
//! precaution that takes their mutex: sampled takes leave the lock's number in a table, by a hash of the mutex. A lock call that gets no
//! visit clears it, unless such calls are rare.

use core::sync::atomic::AtomicU32;
use core::sync::atomic::Ordering::Relaxed;

use super::live::{self, LOOKS};
use super::meter::{LONGEST_VISIT, Precaution, STAY};
use super::record::Record;
use crate::protocol::lock::Lock;
use crate::sys::clock::{Nanoseconds, now};
use crate::sys::futex::nap;
use crate::sys::thread::tid;
use crate::{table, tls};

/// The longest wait for a thread that may have been preempted in an unlocked call: a few time slices.
const DRAIN: Nanoseconds = Nanoseconds(LONGEST_VISIT / 2);
/// A thread that comes so soon after a pause is no rare one.
const REGULAR: u64 = 1 << 20;
/// The kernel adds 50 µs.
const NAP: Nanoseconds = Nanoseconds(20_000);

/// Where a thread has come to a paused lock.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Entrance {
    Region,
    /// No look sees it there.
    CriticalSection,
}

/// Returns whether the lock has resumed. The thread has then waited for the calls that began unlocked.
#[inline(never)]
pub(crate) fn visit(one: Precaution<'_>, entrance: Entrance) -> bool {
    let Some(record) = one.record.filter(|_| !tls::is_barred()) else { return false };
    let (cost, began, me) = (one.cost(), now(), tid());
    // A thread that was descheduled during the last look has not been watched.
    let is_regular = one.lasted(began.0) < REGULAR && (entrance == Entrance::CriticalSection || record.has_seen(me));
    if is_regular || !live::resume_for_newcomer(one) {
        return false;
    }
    record.awaits_visitor.store((entrance == Entrance::CriticalSection).into(), Relaxed);
    await_unlocked_calls(one, record, (cost, began, me));
    true
}

/// The same at a function that may acquire the lock in another mode than to read. What has been spent does not keep out the first writer.
pub(crate) fn visit_as_writer(one: Precaution<'_>) -> bool {
    let Some(record) = LOOKS.of(one).filter(|record| !tls::is_barred() && one.is_paused() && record.renew_for_writer()) else {
        return visit(one, Entrance::Region);
    };
    let arrival = (one.cost(), now(), tid());
    live::switch_on(one);
    await_unlocked_calls(one, record, arrival);
    true
}

/// Those leave no trace, or they would not be cheap. But they were frequent, so a sample soon shows that their thread has moved on.
/// The lock had this `cost` when the thread `me` came to it.
#[inline(always)]
fn await_unlocked_calls(one: Precaution<'_>, record: &Record, (cost, began, me): (u64, Nanoseconds, u32)) {
    nap(NAP);
    while one.cost() == cost && !one.is_promoted() && now().since(began) < DRAIN {
        nap(NAP);
    }
    let is_busy = one.cost() != cost;
    if LOOKS.if_affordable(one, now().0) {
        // Another thread is then watching when this one writes.
        nap(NAP);
        // This thread may have been away for the whole look.
        LOOKS.if_affordable(one, now().0);
    }
    record.see(me);
    let ended = now();
    // Unless the others have left, the samples have charged this time, and the lock is as dear as it was.
    if is_busy {
        one.prolong_visit(STAY, ended.0);
    } else {
        one.charge_wait(began.0, ended.0, || live::newly_idle(ended));
        record.visited.store(0, Relaxed);
    }
}

/// What is known of the mutexes with one hash. The low half has the number of the lock that takes them, plus one. The high half has the
/// tick of `REGULAR` in which a lock call last got no visit.
struct Cell(AtomicU32);

impl Cell {
    #[inline(always)]
    fn of(mutex: usize) -> &'static Self {
        static TAKERS: [Cell; 1024] = [const { Cell(AtomicU32::new(0)) }; _];
        &TAKERS[(mutex.wrapping_mul(0x9e37_79b1) >> 22) % TAKERS.len()]
    }

    fn taker(&self) -> Option<usize> {
        (self.0.load(Relaxed) as usize & 0xffff).checked_sub(1)
    }

    fn expect(&self, number: usize) {
        if self.taker() != Some(number) {
            self.0.store(u16::try_from(number + 1).unwrap_or(0).into(), Relaxed);
        }
    }

    /// A lock call got no visit. A rare one leaves the taker, since only a sample sets it again, and the lock may stay paused for seconds.
    fn refuse(&self, now: u64) {
        let (old, tick) = (self.0.load(Relaxed), ((now / REGULAR) & 0xffff) as u32);
        self.0.store(if old >> 16 == tick || old == 0 { 0 } else { tick << 16 | old & 0xffff }, Relaxed);
    }
}

/// In a sampled take.
pub(crate) fn expect_at(mutex: usize, lock: &Lock) {
    Cell::of(mutex).expect(table::number(lock));
}

/// Whether the program is to lock a mutex through `lock_as_visitor`. It asks while some precaution is paused.
#[inline(always)]
pub(crate) fn is_expected(mutex: usize) -> bool {
    Cell::of(mutex).0.load(Relaxed) != 0
}

/// Calls `lock` in a visit, if there can be one. That lasts until the thread has the mutex, however long it is kept waiting.
pub(crate) fn lock_as_visitor<T>(mutex: usize, lock: impl FnOnce() -> T) -> T {
    let cell = Cell::of(mutex);
    let visited = cell.taker().and_then(live::numbered).filter(|&one| visit(one, Entrance::CriticalSection));
    if visited.is_none() {
        cell.refuse(now().0);
    }
    let result = lock();
    if let Some((one, record)) = visited.and_then(|one| Some((one, one.record?))) {
        record.awaits_visitor.store(0, Relaxed);
        one.prolong_visit(STAY, now().0);
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_frequent_refusals_at_a_mutex_itself_end_its_visits() {
        let [busy, quiet] = [0x1000, 0x2040].map(Cell::of);
        for round in 1..5 {
            busy.expect(3);
            if round == 1 {
                quiet.expect(3);
            }
            let now = 20 * round * REGULAR;
            [busy, busy, quiet].into_iter().zip(now..).for_each(|(cell, now)| cell.refuse(now));
            assert_eq!([busy, quiet].map(Cell::taker), [None, Some(3)]);
        }
    }
}
