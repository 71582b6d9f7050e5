//! The *grace period* of a precaution that is about to pause for the first time: it stays on and is watched until enough calls have had
//! the chance to collide, or until that has cost too much. Times are in nanoseconds.
//!
//! Its clock is the cost of the lock, or the time of its watched calls. So it does not run out while threads are away, or while an outer lock keeps them apart.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicU8, AtomicU64};

/// The watched calls that have to find no race.
pub(super) const CALLS: u8 = 48;
/// What it may cost.
const LIMIT: u64 = 25_000_000;
/// Until so many calls have been watched, it may cost so many `LIMIT`s more. Otherwise a slow region would not be watched at all. The
/// same holds until the process has had `LIMIT` of processor time, for a busy machine.
const FIRST: (u8, u8) = (3, 9);
/// Likewise after that, since the first calls may all be of a harmless function.
const NEXT: (u8, u8) = (8, 3);
/// It ends when threads have waited so long since the last watched call. That is before an inspection would revoke the hold.
const STALL: u64 = 3 * LIMIT;

/// The values of `Grace::state`.
const NOT_BEGUN: u8 = 0;
const RUNS: u8 = 1;
const OVER: u8 = 2;

/// All zeros are one that has not begun.
#[derive(Debug, Default)]
pub(super) struct Grace {
    state: AtomicU8,
    /// How many `LIMIT`s more it may cost.
    extra: AtomicU8,
    /// The watched calls, those of them that could have collided, and those after which the thread has waited for another in vain.
    calls: AtomicU8,
    useful: AtomicU8,
    misses: AtomicU8,
    /// The lock's cost at the beginning.
    from: AtomicU64,
    /// The time of the watched calls.
    watched: AtomicU64,
    /// That of the waits for the lock since the last of them. On a busy machine they cost little, but a stall is as long.
    waited: AtomicU64,
    /// The process's processor time after the first of them.
    work: AtomicU64,
}

/// A watched call that has ended.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Call {
    pub(crate) length: u64,
    /// Whether another thread has passed a region of the lock meanwhile.
    pub(crate) had_company: bool,
    /// Whether it has waited for that.
    pub(crate) has_waited: bool,
}

impl Grace {
    /// Begins it, unless that has happened. The lock has had this `cost` so far. Returns whether it has begun now.
    pub(super) fn begin(&self, cost: u64) -> bool {
        let begins = self.state.load(Relaxed) == NOT_BEGUN;
        if begins {
            [&self.extra, &self.calls, &self.useful, &self.misses].into_iter().for_each(|count| count.store(0, Relaxed));
            self.from.store(cost, Relaxed);
            self.watched.store(0, Relaxed);
            self.waited.store(0, Relaxed);
            self.state.store(RUNS, Relaxed);
        }
        begins
    }

    /// The next pause gets one again.
    pub(super) fn renew(&self) {
        self.state.store(NOT_BEGUN, Relaxed);
    }

    pub(super) fn runs(&self) -> bool {
        self.state.load(Relaxed) == RUNS
    }

    /// Ends it if it is used up. Returns whether it still runs.
    #[inline(never)]
    pub(super) fn lasts(&self, cost: u64) -> bool {
        let spent = cost.saturating_sub(self.from.load(Relaxed)).max(self.watched.load(Relaxed));
        let limit = LIMIT + LIMIT * u64::from(self.extra.load(Relaxed));
        let runs = self.runs();
        let is_over = runs && (spent >= limit || self.waited.load(Relaxed) >= STALL || self.useful.load(Relaxed) >= CALLS);
        if is_over {
            self.state.store(OVER, Relaxed);
        }
        runs && !is_over
    }

    pub(super) fn count_wait(&self, length: u64) {
        self.waited.fetch_add(length, Relaxed);
    }

    /// A watched call begins.
    pub(super) fn expect_call(&self) {
        if self.calls.load(Relaxed) == 0 {
            self.extra.store(FIRST.1, Relaxed);
        }
    }

    /// The part of this `time` for which a watched call may wait for another thread. The others may be waiting for it, at a mutex or a
    /// barrier, so each wait in vain halves the next.
    pub(super) fn patience(&self, time: u64) -> u64 {
        if self.runs() { time.checked_shr(self.misses.load(Relaxed).into()).unwrap_or(0) } else { time }
    }

    /// Counts a watched call, when the process has `used` so much processor time.
    pub(super) fn count(&self, call: Call, is_useful: bool, used: u64) {
        if self.calls.load(Relaxed) == 0 {
            self.work.store(used, Relaxed);
        }
        for (count, applies) in [(&self.calls, true), (&self.useful, is_useful), (&self.misses, call.has_waited && !call.had_company)] {
            count.store(count.load(Relaxed).saturating_add(applies.into()), Relaxed);
        }
        self.watched.fetch_add(call.length, Relaxed);
        self.waited.store(0, Relaxed);
        let extra = match self.calls.load(Relaxed) {
            calls if calls < FIRST.0 || used < self.work.load(Relaxed) + LIMIT => FIRST.1,
            calls if calls < NEXT.0 => NEXT.1,
            _ => 0,
        };
        self.extra.store(extra, Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MILLISECOND: u64 = 1_000_000;

    /// The calls that are watched if each costs so much, in a process that gets so many percent of a processor.
    fn calls(cost: u64, percent: u64, is_useful: bool) -> u64 {
        let (grace, call) = (Grace::default(), Call { length: MILLISECOND / 10, had_company: is_useful, has_waited: false });
        grace.begin(0);
        let goes_on = |&calls: &u64| {
            grace.expect_call();
            grace.count(call, is_useful, calls * cost * percent / 100);
            grace.lasts(calls * cost)
        };
        1 + (1..).take_while(goes_on).fold(0, |_, calls| calls)
    }

    #[test]
    fn only_calls_that_could_collide_end_it_before_its_cost_does() {
        assert_eq!([true, false].map(|is_useful| calls(MILLISECOND / 5, 100, is_useful)), [48, 126]);
    }

    #[test]
    fn a_slow_region_gets_a_few_calls_unless_it_is_very_slow() {
        assert_eq!([2, 10, 20, 50, 200].map(|cost| calls(cost * MILLISECOND, 100, true)), [14, 8, 5, 3, 2]);
    }

    #[test]
    fn time_in_which_the_process_does_not_run_leaves_it_its_calls() {
        assert_eq!([800, 100, 10].map(|percent| calls(2 * MILLISECOND, percent, true)), [13, 14, 48]);
    }

    #[test]
    fn a_stall_without_any_call_ends_it_at_the_lower_limit() {
        let grace = Grace::default();
        grace.begin(7 * MILLISECOND);
        assert_eq!([31, 32].map(|cost| grace.lasts(cost * MILLISECOND)), [true, false]);
    }

    #[test]
    fn a_stall_that_costs_nothing_ends_it_too() {
        let grace = Grace::default();
        grace.begin(0);
        grace.expect_call();
        let lasts = |length| {
            grace.count_wait(length * MILLISECOND);
            grace.lasts(0)
        };
        assert!(lasts(74));
        grace.count(Call { length: 0, had_company: true, has_waited: false }, true, 0);
        assert_eq!([74, 1].map(lasts), [true, false]);
    }

    #[test]
    fn all_waits_in_vain_together_take_twice_as_long_as_the_first() {
        let grace = Grace::default();
        grace.begin(0);
        let wait = |_| {
            let length = grace.patience(1024);
            grace.count(Call { length, had_company: false, has_waited: true }, false, 0);
            length
        };
        assert_eq!((0..300).map(wait).sum::<u64>(), 2047);
    }
}
