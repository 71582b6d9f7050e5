//! One precaution's state, and when it pauses. Times are in nanoseconds; nothing here reads a clock.
//!
//! | switch | meaning |
//! |---|---|
//! | `ON` | hardened code calls the hooks; for good, if the lock is pinned |
//! | `PAUSED` | it does not, until the lock resumes |
//! | `OFF` | it never does: an option says so |
//!
//! Nothing takes a lock, so a signal, a `longjmp` or a fork may interrupt it anywhere. A lost update only makes a figure a little wrong.

use core::sync::atomic::Ordering::{Relaxed, SeqCst};
use core::sync::atomic::{AtomicBool, AtomicU8, AtomicU16, AtomicU32, AtomicU64};

use model::budget::{LISTS_USES, PERCENT, UNLIMITED};

use super::policy::{DOUBLINGS, MEETING, PATIENCE, WINDOW};

pub(crate) const ON: u8 = 0;
const PAUSED: u8 = 1;
pub(crate) const OFF: u8 = 2;

/// The budget of all precautions: a token bucket, kept as the time at which all their cost will have been paid for.
#[derive(Debug)]
pub(super) struct Account {
    /// In millionths of the wall time.
    pub(super) budget: AtomicU64,
    /// How many precautions share it.
    pub(super) members: AtomicU64,
    pub(super) paid: AtomicU64,
}

/// A lock's line in the table (`model::budget`).
#[derive(Debug, Default)]
#[repr(C, align(64))]
pub(crate) struct Meter {
    /// 0 for a repair, or else `model::budget::PRECAUTION`, perhaps with `LISTS_USES`.
    pub(super) class: u32,
    /// Where the table has the threads that it knows; 0 unless it has a known fault.
    pub(super) known: u32,
    /// All its cost.
    cost: AtomicU64,
    /// When an equal share of the budget will have paid for that.
    paid: AtomicU64,
    /// When the last wait for it ended.
    waited: AtomicU64,
    /// When it last paused or resumed.
    since: AtomicU64,
    /// The length of all pauses that have ended.
    paused: AtomicU64,
    /// Until when it stays on for a newcomer or a meeting.
    kept: AtomicU64,
    pauses: AtomicU32,
    doublings: AtomicU16,
    is_pinned: AtomicBool,
    /// Whether hardened code is to report the uses of its data.
    wants_uses: AtomicBool,
}

const _: () = assert!(size_of::<Meter>() == model::budget::LINE && core::mem::offset_of!(Meter, wants_uses) == model::budget::WANTS_USES);

/// A lock that may pause.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Precaution<'a> {
    pub(super) switch: &'a AtomicU8,
    pub(super) meter: &'a Meter,
}

impl Account {
    /// For how long it will still be paying.
    fn debt(&self, now: u64) -> u64 {
        self.paid.load(Relaxed).saturating_sub(now)
    }

    /// Whether a newcomer may resume a lock. Locks pause at half of this debt, so one that has just paused leaves room for that.
    pub(super) fn has_reserve(&self, now: u64) -> bool {
        self.debt(now) < 2 * WINDOW
    }
}

impl Precaution<'_> {
    pub(crate) fn is_on(self) -> bool {
        self.switch.load(Relaxed) == ON
    }

    pub(super) fn is_paused(self) -> bool {
        self.switch.load(Relaxed) == PAUSED
    }

    pub(super) fn has_known_fault(self) -> bool {
        self.meter.known != 0
    }

    pub(super) fn lists_uses(self) -> bool {
        self.meter.class & LISTS_USES != 0
    }

    pub(crate) fn is_pinned(self) -> bool {
        self.meter.is_pinned.load(SeqCst)
    }

    /// Has its uses reported until it pauses or is pinned.
    pub(super) fn ask_for_uses(self) {
        if self.lists_uses() && !self.meter.wants_uses.load(Relaxed) {
            self.meter.wants_uses.store(true, SeqCst);
            self.meter.wants_uses.fetch_and(self.switch.load(SeqCst) == ON && !self.is_pinned(), SeqCst);
        }
    }

    /// Keeps it on for good. Returns whether that is news.
    pub(super) fn pin(self, now: u64) -> bool {
        let is_news = !self.meter.is_pinned.swap(true, SeqCst);
        self.meter.wants_uses.store(false, SeqCst);
        self.resume(now);
        is_news
    }

    /// Charges it, and returns whether it has to pause: the budget is spent, and it has used more than its equal share. One with no known
    /// fault pauses when half is spent, and so before the others.
    pub(super) fn charge(self, account: &Account, cost: u64, now: u64) -> bool {
        self.meter.cost.fetch_add(cost, Relaxed);
        let budget = account.budget.load(Relaxed);
        if budget == UNLIMITED {
            return false;
        }
        let time = cost * 100 * PERCENT / budget.max(1);
        account.paid.fetch_max(now, Relaxed);
        account.paid.fetch_add(time, Relaxed);
        // While others leave their shares unused it may go far beyond its own, and that is soon forgotten.
        let own = (self.meter.paid.load(Relaxed).saturating_sub(now) + time * account.members.load(Relaxed)).min(2 * WINDOW);
        self.meter.paid.store(now + own, Relaxed);
        let limit = if self.has_known_fault() { WINDOW } else { WINDOW / 2 };
        own.min(account.debt(now)) > limit && now >= self.meter.kept.load(Relaxed)
    }

    /// What a wait counts. Time in which several threads wait counts once. The first wait for some time counts little: its thread may have
    /// been descheduled, or may be about to pin the lock.
    pub(super) fn price_of_wait(self, began: u64, ended: u64) -> u64 {
        let last = self.meter.waited.fetch_max(ended, Relaxed);
        ended.saturating_sub(last.max(began)).min(if last + WINDOW < began { PATIENCE } else { MEETING })
    }

    pub(crate) fn cost(self) -> u64 {
        self.meter.cost.load(Relaxed)
    }

    pub(crate) fn pauses(self) -> u32 {
        self.meter.pauses.load(Relaxed)
    }

    /// For how long it has been on.
    pub(super) fn time_on(self, start: u64, now: u64) -> u64 {
        let end = match self.switch.load(Relaxed) {
            ON => now,
            PAUSED => self.meter.since.load(Relaxed),
            _ => start,
        };
        end.saturating_sub(start).saturating_sub(self.meter.paused.load(Relaxed))
    }

    /// When it is to resume, if it is paused.
    pub(super) fn due(self) -> Option<u64> {
        self.is_paused().then(|| self.meter.since.load(Relaxed) + self.delay())
    }

    #[inline(never)]
    pub(super) fn pause(self, now: u64) {
        let again = self.pauses() != 0 && self.lasted(now) < self.delay();
        // The time comes first, or a thread that finds it paused would take itself for a newcomer.
        self.meter.since.store(now, Relaxed);
        if self.switch.compare_exchange(ON, PAUSED, SeqCst, Relaxed).is_ok() {
            self.meter.wants_uses.store(false, SeqCst);
            self.meter.pauses.fetch_add(1, Relaxed);
            self.meter.doublings.store(if again { DOUBLINGS.min(self.meter.doublings.load(Relaxed) + 1) } else { 0 }, Relaxed);
        }
        // A thread that pins it does so before it reads the switch.
        if self.is_pinned() {
            self.resume(now);
        }
    }

    #[inline(never)]
    pub(super) fn resume(self, now: u64) {
        if self.switch.compare_exchange(PAUSED, ON, SeqCst, SeqCst).is_ok() {
            self.meter.paused.fetch_add(self.lasted(now), Relaxed);
            self.meter.since.store(now, Relaxed);
        }
    }

    /// Its cost does not pause it before this time.
    pub(super) fn keep_until(self, time: u64) {
        self.meter.kept.fetch_max(time, Relaxed);
    }

    /// The time since it last paused or resumed.
    pub(super) fn lasted(self, now: u64) -> u64 {
        now.saturating_sub(self.meter.since.load(Relaxed))
    }

    fn delay(self) -> u64 {
        WINDOW << self.meter.doublings.load(Relaxed)
    }
}

#[cfg(test)]
mod tests;
