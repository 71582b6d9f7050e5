//! When precautions are watched for data races, and what that may cost. Times are in nanoseconds; nothing here reads a clock.
//!
//! | a look begins | if the account |
//! |---|---|
//! | before a precaution first pauses, for its grace period | is in any state |
//! | before a later pause, or when a newcomer finds it paused | is not empty |
//! | in passing, at ever longer intervals | is full |
//!
//! The account is the time at which the cost of all watched calls so far will have been paid off.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicBool, AtomicU64};

use model::budget::PERCENT;

use super::grace::Call;
use super::meter::Precaution;
use super::record::Record;

/// What watching may cost at once.
const ALLOWANCE: u64 = 10_000_000;
/// A look counts for a pause that follows within this time. Reviews come with samples and waits, which a dear precaution has often.
const FRESH: u64 = 10_000_000;
/// The time from the start to the first look in passing, which a short process thus never pays for. It doubles with each look, so many times.
const INTERVAL: (u64, u32) = (50_000_000, 8);

#[derive(Debug)]
pub(crate) struct Looks {
    /// In millionths of the wall time; 0: nothing is watched.
    share: AtomicU64,
    is_forbidden: AtomicBool,
    started: AtomicU64,
    paid: AtomicU64,
}

impl Looks {
    pub(super) const fn new() -> Self {
        Self { share: AtomicU64::new(0), is_forbidden: AtomicBool::new(false), started: AtomicU64::new(0), paid: AtomicU64::new(0) }
    }

    pub(super) fn start(&self, share: u64, now: u64) {
        self.started.store(now, Relaxed);
        self.share.store(share, Relaxed);
    }

    /// No look begins any more.
    pub(crate) fn forbid(&self) {
        self.is_forbidden.store(true, Relaxed);
    }

    /// The millionths of the wall time that go to paying off watched calls now.
    pub(super) fn share_in_use(&self, now: u64) -> u64 {
        if self.debt(now) == 0 { 0 } else { self.share.load(Relaxed) }
    }

    pub(crate) fn charge(&self, cost: u64, now: u64) {
        let time = cost.saturating_mul(100 * PERCENT) / self.share.load(Relaxed).max(1);
        self.paid.store(self.paid.load(Relaxed).max(now).saturating_add(time), Relaxed);
    }

    #[inline(never)]
    fn debt(&self, now: u64) -> u64 {
        (self.paid.load(Relaxed).saturating_sub(now) / PERCENT).saturating_mul(self.share.load(Relaxed)) / 100
    }

    /// Its record, if it can be watched. A lone thread races with nobody.
    #[inline(never)]
    pub(super) fn of<'a>(&self, one: Precaution<'a>) -> Option<&'a Record> {
        let is_possible = self.share.load(Relaxed) != 0 && !self.is_forbidden.load(Relaxed) && !crate::sys::sandbox::is_confined();
        one.record.filter(|_| is_possible && (cfg!(test) || !crate::sys::thread::is_alone()))
    }

    /// Returns whether a look has begun, for which the pause has to wait.
    pub(super) fn before_pause(&self, one: Precaution<'_>, now: u64) -> bool {
        let Some(record) = self.of(one) else { return false };
        if record.grace.lasts(one.cost()) {
            record.prolong(now);
            return true;
        }
        if record.grace.begin(one.cost()) {
            record.look(now);
            return true;
        }
        now >= record.ends.load(Relaxed) + FRESH && self.if_affordable(one, now)
    }

    /// Begins a look unless the account is empty, and returns whether it has.
    #[inline(never)]
    pub(super) fn if_affordable(&self, one: Precaution<'_>, now: u64) -> bool {
        self.of(one).filter(|_| self.debt(now) < ALLOWANCE).inspect(|record| record.look(now)).is_some()
    }

    /// Counts a watched call, when the process has `used` so much processor time.
    pub(crate) fn count(one: Precaution<'_>, call: Call, now: u64, used: impl FnOnce() -> u64) {
        let Some(record) = one.record else { return };
        let is_last = if record.grace.runs() {
            // Where threads have waited for each other, a call of one alone shows nothing.
            record.grace.count(call, call.had_company || !one.has_held_back(), used());
            !record.grace.lasts(one.cost())
        } else {
            // Or else the other threads have left, or are waiting for this one.
            record.count() || call.has_waited && !call.had_company
        };
        if is_last {
            record.end(now);
        }
    }

    /// In a sample or after a wait.
    pub(super) fn in_passing(&self, one: Precaution<'_>, now: u64) {
        let is_due = |record: &&Record| {
            now > record.ends.load(Relaxed).max(self.started.load(Relaxed)) + (INTERVAL.0 << record.looks.load(Relaxed).min(INTERVAL.1))
        };
        if let Some(record) = self.of(one).filter(is_due).filter(|_| one.is_on() && self.debt(now) == 0) {
            record.look(now);
        }
    }
}

#[cfg(test)]
mod tests {
    use core::sync::atomic::AtomicU8;

    use model::budget::RACE;

    use super::super::account::{self, Account};
    use super::super::meter::Meter;
    use super::*;

    const MILLISECOND: u64 = 1_000_000;

    /// Runs a precaution that costs half of the time while it is on, with ten calls in a millisecond. `during` runs in each millisecond.
    /// Returns the milliseconds in which it was on, and those of watched calls.
    fn run(milliseconds: u64, during: impl Fn(&Looks, Precaution<'_>, u64)) -> (u64, u64) {
        let (switch, mut meter, record) = (AtomicU8::new(0), Meter::default(), Record::new());
        meter.weight = 4 * RACE;
        let (one, looks) = (Precaution { switch: &switch, meter: &meter, record: Some(&record) }, Looks::new());
        let (account, mut watched) = (Account::new(account::ALLOWANCE), 0);
        looks.start(PERCENT, 0);
        for now in (1..=milliseconds).map(|time| time * MILLISECOND) {
            during(&looks, one, now);
            for _ in (0..10).take_while(|_| one.is_on() && record.wants(now)) {
                watched += MILLISECOND / 10;
                looks.charge(MILLISECOND / 10, now);
                Looks::count(one, Call { length: MILLISECOND / 10, had_company: false, has_waited: false }, now, || now);
            }
            if one.is_on() {
                one.charge(MILLISECOND / 2);
                looks.in_passing(one, now);
            }
            account.review([one].into_iter().filter(|one| !one.is_promoted()), &looks, 4 * PERCENT, now);
        }
        (one.time_on(0, milliseconds * MILLISECOND) / MILLISECOND, watched / MILLISECOND)
    }

    #[test]
    fn a_dear_precaution_is_watched_before_it_pauses() {
        let (on, watched) = run(100, |_, _, _| {});
        assert!((15..25).contains(&on) && watched == u64::from(super::super::grace::CALLS) / 10, "{on} {watched}");
    }

    #[test]
    fn a_lone_thread_is_watched_for_the_whole_grace_period_if_threads_have_waited() {
        let (_, watched) = run(100, |_, one, now| one.charge_wait(now, now + 1, || 0));
        assert!((25..30).contains(&watched), "{watched}");
    }

    #[test]
    fn a_wait_that_outlasts_the_look_is_followed_by_the_pause() {
        let (switch, meter, record, looks) = (AtomicU8::new(0), Meter::default(), Record::new(), Looks::new());
        let one = Precaution { switch: &switch, meter: &meter, record: Some(&record) };
        looks.start(PERCENT, 0);
        let looks_again = |now| {
            (0..now).for_each(|_| one.charge(MILLISECOND));
            one.charge_wait(MILLISECOND, now * MILLISECOND, || 0);
            looks.before_pause(one, now * MILLISECOND)
        };
        assert_eq!([20, 80].map(looks_again), [true, false]);
    }

    #[test]
    fn a_short_process_watches_nothing_unless_a_lock_is_about_to_pause() {
        assert_eq!(run(10, |_, _, _| {}), (10, 0));
    }

    #[test]
    fn without_promotion_nothing_is_watched() {
        let (on, watched) = run(100, |looks, _, _| looks.forbid());
        assert!(on < 15 && watched == 0, "{on} {watched}");
    }

    #[test]
    fn newcomers_cannot_make_watching_leave_its_share() {
        let (_, watched) = run(60_000, |looks, one, now| {
            if one.is_paused() && looks.if_affordable(one, now) {
                one.resume(now);
            }
        });
        assert!((550..=600 + 15).contains(&watched), "{watched} ms");
    }

    #[test]
    fn a_promoted_precaution_cannot_be_paused() {
        let (on, _) = run(1000, |_, one, now| {
            one.record.map(Record::promote);
            one.pause(now);
        });
        assert_eq!(on, 1000);
    }
}
