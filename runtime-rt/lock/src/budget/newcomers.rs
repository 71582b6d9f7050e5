//! Resumes a paused precaution for a *newcomer*: a thread that comes to one of its functions, or locks the mutex that it takes, and did not
//! when it paused. A late thread or a rare writer then meets the busy one at the lock, which pins it. Only a lock with a known fault does that.
//!
//! A paused lock has a byte for each thread and place that it knows, which hardened code tests (`model::budget::ARRIVE`).

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicU8, AtomicU16};

use model::budget::KNOWN;

use super::live::{self, ACCOUNT};
use super::meter::Precaution;
use super::policy::PATIENCE;
use crate::held::HEAD_START;
use crate::protocol::lock::Lock;
use crate::sys::clock::now;
use crate::turns::spin;
use crate::{sys, table, tls};

/// `model::budget::ARRIVE`.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub(crate) extern "C" fn __atomfix_arrive(lock: &'static Lock, known: &AtomicU8) {
    live::of(lock).into_iter().for_each(|one| arrive(one, known));
}

#[cold]
fn arrive(one: Precaution<'_>, known: &AtomicU8) {
    if one.is_on() || tls::is_barred() {
        return;
    }
    let (began, cost) = (now().0, one.cost());
    // The threads for which it has paused come back at once.
    let is_new = one.is_paused() && one.lasted(began) >= PATIENCE && !sys::thread::is_alone();
    if !(is_new && live::can_be_pinned(one) && ACCOUNT.has_reserve(began)) {
        return known.store(1, Relaxed);
    }
    one.keep_until(began + PATIENCE);
    live::switch_on(one);
    one.ask_for_uses();
    // A call that began unlocked leaves no trace. But such calls were frequent, so a charge soon shows that their thread has moved on.
    let has_moved_on = || one.cost() != cost || one.is_pinned();
    while !spin(&has_moved_on) && now().0 < began + PATIENCE {
        sys::futex::nap(HEAD_START);
    }
    let ended = now().0;
    one.keep_until(ended + PATIENCE);
    live::charge(one, one.price_of_wait(began, ended), ended);
}

/// Empty unless it has a known fault.
fn known_to(one: Precaution<'_>) -> &'static [AtomicU8] {
    let first = table::budget().filter(|_| one.has_known_fault()).map(|table| table.wrapping_add(one.meter.known as usize));
    // SAFETY: the table has so many bytes where a meter says, and lives for ever.
    first.map_or(&[], |first| unsafe { core::slice::from_raw_parts(first.cast(), KNOWN) })
}

/// Which threads a lock knows when it pauses.
#[derive(Clone, Copy)]
pub(super) enum Known {
    Nobody = 0,
    Everybody = 1,
}

/// Before a pause.
pub(super) fn reset(one: Precaution<'_>, known: Known) {
    known_to(one).iter().for_each(|byte| byte.store(known as u8, Relaxed));
}

/// By a hash of a mutex: the number of a precaution that has taken it, plus one.
#[inline(always)]
fn taker_of(mutex: usize) -> &'static AtomicU16 {
    static TAKERS: [AtomicU16; 1024] = [const { AtomicU16::new(0) }; _];
    &TAKERS[(mutex.wrapping_mul(0x9e37_79b1) >> 22) % TAKERS.len()]
}

/// In a sampled take.
#[cold]
pub(crate) fn expect_at(mutex: usize, lock: &Lock) {
    let number = u16::try_from(table::number(lock) + 1).unwrap_or(0);
    if taker_of(mutex).load(Relaxed) != number {
        taker_of(mutex).store(number, Relaxed);
    }
}

/// Whether the program is to call `at_mutex` before it locks. It asks while some precaution is paused.
#[inline(always)]
pub(crate) fn is_expected(mutex: usize) -> bool {
    taker_of(mutex).load(Relaxed) != 0
}

/// All critical sections count as one place, the first.
#[inline(never)]
pub(crate) fn at_mutex(mutex: usize) {
    let Some(one) = usize::from(taker_of(mutex).load(Relaxed)).checked_sub(1).and_then(live::numbered) else { return };
    if let Some(known) = known_to(one).get(sys::thread::tid() as usize % 256).filter(|known| known.load(Relaxed) == 0) {
        arrive(one, known);
    }
}
