//! Turns the tracking of the program's mutex calls on and off (`protocol::activity`), and charges its cost.
//!
//! Hooks turn it on. Lock calls turn it off again once no hook has asked for it for a while. Meanwhile they are charged to the lock that
//! last did.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicU64, AtomicUsize};

use super::live::{self, Call};
use super::policy::{LOCK_CALLS, TRACKING, TRACKING_PRICE};
use super::summary::{ACTIVITY, is_tracking};
use crate::protocol::domain::Domain;
use crate::protocol::lock::Lock;
use crate::sys::clock::{Nanoseconds, now};
use crate::table;
use crate::tls::{self, Countdown};

/// The number of the lock that last asked.
static ASKER: AtomicUsize = AtomicUsize::new(0);
static REVIEWED: AtomicU64 = AtomicU64::new(0);

/// In a hook of `lock`. For a pin or a reservation, the thread's record must show that already, behind a fence.
#[inline(always)]
pub(crate) fn ask(lock: &Lock) {
    if !ACTIVITY.is_fresh() {
        core::hint::cold_path();
        ASKER.store(table::number(lock), Relaxed);
        ACTIVITY.refresh();
    }
}

/// Counts a lock call, and returns whether `review` is due.
#[inline(always)]
pub(crate) fn is_due() -> bool {
    Countdown::Tracking.runs_out(1)
}

/// Resumes precautions, charges the calls since the last review, and ends the tracking if it is idle and `may_end`.
#[cold]
#[inline(never)]
pub(crate) fn review(domain: &Domain, may_end: fn() -> bool) {
    Countdown::Tracking.set(if live::flickers() { 0 } else { LOCK_CALLS });
    live::tick(Call::Wait);
    if !is_tracking() || tls::is_barred() {
        return;
    }
    let (time, last) = (now(), REVIEWED.load(Relaxed));
    if let Some(one) = live::numbered(ASKER.load(Relaxed)).filter(|one| one.is_on() && !one.is_pinned() && !live::flickers()) {
        live::charge(one, TRACKING_PRICE * u64::from(LOCK_CALLS), time.0);
    }
    let is_over = time.since(Nanoseconds(last)) >= Nanoseconds(TRACKING) || live::flickers();
    if is_over && REVIEWED.compare_exchange(last, time.0, Relaxed, Relaxed).is_ok() && !ACTIVITY.fade() {
        ACTIVITY.end(domain, may_end);
    }
}
