//! One precaution's switch and meter (`model::budget`). Times are in nanoseconds.
//!
//! | switch | meaning |
//! |---|---|
//! | `ON` | hardened code calls the hooks |
//! | `PAUSED` | it does not, until the account resumes it |
//! | `OFF` | it never does: an option says so |
//!
//! All accesses are relaxed. A lost update only makes a figure a little wrong.

use core::sync::atomic::Ordering::{Relaxed, SeqCst};
use core::sync::atomic::{AtomicU8, AtomicU16, AtomicU32, AtomicU64, fence};

use super::record::Record;

pub(crate) const ON: u8 = 0;
const PAUSED: u8 = 1;
pub(crate) const OFF: u8 = 2;

/// The first pause. Each one that follows soon is twice as long, up to `DOUBLINGS` times.
pub(super) const DELAY: u64 = 100_000_000;
const DOUBLINGS: u16 = 7;
/// Recent cost fades over this time. It spans many samples, so that one dear sample does not make a cheap precaution the dearest.
pub(super) const WINDOW: u64 = 50_000_000;
/// One sample or wait counts for at most this much more than the precaution's recent cost. That is less than the budget pays in a `WINDOW`,
/// so one descheduled thread pauses nothing, even if other precautions have emptied the account.
const LEAP: u64 = 1_000_000;
/// What it costs to park a thread and wake it, even if another uses its processor meanwhile.
const PARKING: u64 = 10_000;

/// After a newcomer's last wait, the lock stays on for so long.
pub(super) const STAY: u64 = 200_000;
/// But in all not for longer than this.
pub(super) const LONGEST_VISIT: u64 = 20_000_000;

/// A lock's line in the table.
#[derive(Debug, Default)]
#[repr(C, align(64))]
pub(crate) struct Meter {
    /// 0 for a repair.
    pub(super) weight: u64,
    /// All its cost.
    cost: AtomicU64,
    /// The part of that which reviews have seen.
    reviewed: AtomicU64,
    /// Its cost since it last resumed, fading over `WINDOW`.
    recent: AtomicU64,
    /// When the last wait for it ended.
    waited: AtomicU64,
    /// When it last paused or resumed.
    since: AtomicU64,
    /// The length of all pauses that have ended.
    paused: AtomicU64,
    pauses: AtomicU32,
    doublings: AtomicU16,
    /// The number of its watch record plus one; 0: it has none.
    pub(super) record: u16,
}

const _: () = assert!(size_of::<Meter>() == model::budget::LINE && core::mem::offset_of!(Meter, record) == model::watch::NUMBER);

/// A lock that may pause.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Precaution<'a> {
    pub(super) switch: &'a AtomicU8,
    pub(super) meter: &'a Meter,
    /// If it is watched for data races.
    pub(crate) record: Option<&'a Record>,
}

impl Precaution<'_> {
    pub(crate) fn is_on(self) -> bool {
        self.switch.load(Relaxed) == ON
    }

    pub(super) fn is_paused(self) -> bool {
        self.switch.load(Relaxed) == PAUSED
    }

    /// Whether it has seen a data race, and so never pauses again.
    #[inline(never)]
    pub(crate) fn is_promoted(self) -> bool {
        self.record.is_some_and(Record::is_promoted)
    }

    /// If it is on for a newcomer, it stays so for this long from now. No other thread's wait ends a visit that is yet to get its mutex.
    #[inline(never)]
    pub(super) fn prolong_visit(self, length: u64, now: u64) {
        if let Some(record) = self.record.filter(|record| record.visited.load(Relaxed) != 0) {
            let length = if record.awaits_visitor.load(Relaxed) == 0 { length } else { u64::MAX };
            record.visited.store(now.saturating_add(length).min(self.meter.since.load(Relaxed) + LONGEST_VISIT), Relaxed);
        }
    }

    #[inline(never)]
    pub(super) fn charge(self, cost: u64) {
        self.meter.cost.fetch_add(cost.min(self.meter.recent.load(Relaxed) + LEAP), Relaxed);
    }

    /// Charges the time of a wait, as far as processors were `idle`. Time in which several threads wait counts once.
    ///
    /// A wait at a closed gap is one for the program's mutex, however long the scheduler makes it. It counts only once it is a stall.
    #[inline(never)]
    pub(super) fn charge_wait(self, began: u64, ended: u64, idle: impl FnOnce() -> u64) {
        let counted = if self.meter.weight == model::budget::GAP { began + WINDOW } else { began };
        let from = self.meter.waited.fetch_max(ended, Relaxed).max(counted);
        let length = ended.saturating_sub(from);
        if let Some(record) = self.record {
            record.outlast(began..ended);
            record.grace.count_wait(length);
        }
        self.charge(if length > PARKING { length.min(idle()).max(PARKING) } else { length });
    }

    pub(crate) fn cost(self) -> u64 {
        self.meter.cost.load(Relaxed)
    }

    pub(super) fn has_held_back(self) -> bool {
        self.meter.waited.load(Relaxed) != 0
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

    /// Returns its cost since the last review, which was `elapsed` ago.
    pub(super) fn review(self, elapsed: u64) -> u64 {
        let cost = self.cost();
        let fresh = cost.saturating_sub(self.meter.reviewed.load(Relaxed));
        let recent = fresh + self.meter.recent.load(Relaxed);
        if recent != 0 {
            self.meter.reviewed.store(cost, Relaxed);
            self.meter.recent.store(if self.is_on() { recent.saturating_mul(WINDOW) / WINDOW.saturating_add(elapsed) } else { 0 }, Relaxed);
        }
        fresh
    }

    /// What it costs in one `WINDOW` at its recent rate.
    #[inline(never)]
    pub(super) fn rate(self, now: u64) -> u64 {
        let recent = self.meter.recent.load(Relaxed);
        // After it resumes, `recent` rises to that as 1 - exp(-lasted / WINDOW), for which this is the Padé approximant.
        match self.lasted(now) {
            lasted if (1..2 * WINDOW).contains(&lasted) => recent.saturating_mul(WINDOW + lasted / 2) / lasted,
            _ => recent,
        }
    }

    /// Whether it has just resumed, and so has to show that it is cheap now.
    pub(super) fn is_on_trial(self, now: u64) -> bool {
        self.pauses() != 0 && self.lasted(now) < DELAY
    }

    /// When it is to resume, if it is paused.
    #[inline(never)]
    pub(super) fn due(self) -> Option<u64> {
        (self.switch.load(Relaxed) == PAUSED).then(|| self.meter.since.load(Relaxed) + self.delay())
    }

    #[inline(never)]
    pub(super) fn pause(self, now: u64) {
        self.record.into_iter().for_each(Record::forget_threads);
        self.meter.recent.store(0, Relaxed);
        if self.switch.compare_exchange(ON, PAUSED, Relaxed, Relaxed).is_ok() {
            let again = self.meter.pauses.fetch_add(1, Relaxed) != 0 && self.lasted(now) < self.delay();
            self.meter.doublings.store(if again { DOUBLINGS.min(self.meter.doublings.load(Relaxed) + 1) } else { 0 }, Relaxed);
            self.meter.since.store(now, Relaxed);
        }
        // A thread that promotes it does so before it reads the switch.
        fence(SeqCst);
        if self.is_promoted() {
            self.resume(now);
        }
    }

    #[inline(never)]
    pub(super) fn resume(self, now: u64) {
        if self.switch.compare_exchange(PAUSED, ON, Relaxed, Relaxed).is_ok() {
            self.meter.paused.fetch_add(self.lasted(now), Relaxed);
            self.meter.since.store(now, Relaxed);
        }
    }

    /// The time since it last paused or resumed.
    pub(super) fn lasted(self, now: u64) -> u64 {
        now.saturating_sub(self.meter.since.load(Relaxed))
    }

    fn delay(self) -> u64 {
        DELAY << self.meter.doublings.load(Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wait_ends_no_visit_that_is_yet_to_get_its_mutex() {
        let (switch, meter, record) = (AtomicU8::new(ON), Meter::default(), Record::new());
        let one = Precaution { switch: &switch, meter: &meter, record: Some(&record) };
        record.visited.store(LONGEST_VISIT, Relaxed);
        record.awaits_visitor.store(1, Relaxed);
        one.prolong_visit(STAY, 0);
        assert_eq!([10 * STAY, LONGEST_VISIT].map(|now| record.ends_visit(now)), [false, true]);
        record.awaits_visitor.store(0, Relaxed);
        one.prolong_visit(STAY, 10 * STAY);
        assert_eq!([10 * STAY, 11 * STAY].map(|now| record.ends_visit(now)), [false, true]);
    }
}
