//! Keeps the time that a program loses to stalls within a twentieth of the wall time. A *stall* is a wait that only a revocation ended, or
//! one for a holder or for the owner of a mutex that keeps sleeping (`sleepers`).
//!
//! All locks share one leaky bucket. When it overflows, the lock that stalls *steps back*: for some time, hooks skip the acquisitions at the
//! place where the stalling hold began. Its other places go on excluding each other. A hook that finds the time over ends that.
//!
//! All accesses are relaxed, and nothing here waits. A lost update only makes a time a little wrong.

use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

use crate::protocol::lock::Lock;
use crate::protocol::word::{OFF, STEPS_BACK};
use crate::sys::clock::{Nanoseconds, now};
use crate::{log, options, table};

/// A stall is paid for by this many times its length of wall time.
const PRICE: u64 = 20;
/// The stalls that the bucket holds, besides the present one: so many inspection intervals, and at least `LEAST_ALLOWANCE`.
const ALLOWED_INSPECTIONS: u64 = 5;
const LEAST_ALLOWANCE: Nanoseconds = Nanoseconds::milliseconds(500);
/// Pauses double up to this length.
const LONGEST_DOUBLED: Nanoseconds = Nanoseconds::milliseconds(600_000);
/// Locks whose numbers differ by this step back together.
const RECORDS: usize = 256;

/// When the bucket will be empty.
static PAID: AtomicU64 = AtomicU64::new(0);
/// Up to when stalls are charged. Time in which several threads stall counts once.
static CHARGED: AtomicU64 = AtomicU64::new(0);
static PAUSES: [Pauses; RECORDS] = [const { Pauses::new() }; RECORDS];

/// The times for which one lock steps back.
pub(crate) struct Pauses {
    /// The end of the latest; 0 before the first.
    until: AtomicU64,
    /// Its length when it began.
    length: AtomicU64,
    /// What it skips: a bit for each label, modulo 64.
    places: AtomicU64,
    pub(crate) count: AtomicU64,
    /// The acquisitions that were skipped, under `stats=1`.
    pub(crate) skipped: AtomicU64,
}

impl Pauses {
    const fn new() -> Self {
        Self {
            until: AtomicU64::new(0),
            length: AtomicU64::new(0),
            places: AtomicU64::new(0),
            count: AtomicU64::new(0),
            skipped: AtomicU64::new(0),
        }
    }

    pub(crate) fn of(lock: &Lock) -> &'static Self {
        &PAUSES[table::number(lock) % RECORDS]
    }
}

fn bit(label: u32) -> u64 {
    1 << (label % u64::BITS)
}

/// Whether a lock has stepped back at this place. Ends a pause that is over.
#[inline(never)]
pub(crate) fn is_avoided(lock: &Lock, label: u32) -> bool {
    let pauses = Pauses::of(lock);
    if !lock.word().has(STEPS_BACK) {
        return false;
    }
    if now().0 >= pauses.until.load(Relaxed) {
        lock.unset(STEPS_BACK);
        return false;
    }
    pauses.places.load(Relaxed) & bit(label) != 0
}

/// The same for an acquisition, which it counts.
pub(crate) fn skips(lock: &Lock, label: u32) -> bool {
    let is_skipped = is_avoided(lock, label);
    if is_skipped && options::statistics() {
        Pauses::of(lock).skipped.fetch_add(1, Relaxed);
    }
    is_skipped
}

/// Charges a stall that has `lasted` until now, and of which a hold that began at `label` is the cause. A stall that goes on may be charged
/// again.
#[cold]
#[inline(never)]
pub(crate) fn charge(lock: &Lock, label: Option<u32>, lasted: Nanoseconds) {
    let (time, pauses) = (now().0, Pauses::of(lock));
    let (began, price) = (time.saturating_sub(lasted.0), lasted.0.saturating_mul(PRICE));
    let new = time.saturating_sub(CHARGED.fetch_max(time, Relaxed).max(began));
    PAID.fetch_max(time - new, Relaxed);
    let paid = PAID.fetch_add(new * PRICE, Relaxed) + new * PRICE;
    let allowance = options::inspection().0.saturating_mul(ALLOWED_INSPECTIONS).max(LEAST_ALLOWANCE.0);
    let excess = paid.saturating_sub(time).saturating_sub(allowance.saturating_mul(PRICE));
    let Some(label) = label else { return };
    let until = pauses.until.load(Relaxed);
    // The time since the lock came back does not pay for this stall.
    let relapses = (1..=time).contains(&until) && began.saturating_sub(until) < price;
    if excess <= price && !relapses {
        return;
    }
    let doubled = if relapses { LONGEST_DOUBLED.0.min(2 * pauses.length.load(Relaxed)) } else { 0 };
    let length = excess.max(doubled);
    let end = (time + length).max(until);
    if pauses.until.fetch_max(end, Relaxed) <= time {
        pauses.length.store(length, Relaxed);
        pauses.places.store(0, Relaxed);
        pauses.count.fetch_add(1, Relaxed);
    }
    let is_new = pauses.places.fetch_or(bit(label), Relaxed) & bit(label) == 0;
    lock.set(STEPS_BACK);
    if is_new {
        let text = b"lock# keeps stalling other threads and steps back: the code at l# runs unprotected for # ms";
        log::about_lock(text, &[table::number(lock) as u64, label.into(), (end - time) / 1_000_000]);
    }
}

/// Switches off an injected order whose event has not come in time.
#[cold]
pub(crate) fn retire(order: &Lock) {
    if !order.set(OFF).has(OFF) {
        Pauses::of(order).count.fetch_add(1, Relaxed);
        log::about_lock(
            b"lock# waited in vain for its event and steps back: that order is no longer enforced",
            &[table::number(order) as u64],
        );
    }
}
