//! Which precautions pause, and when they resume. Times are in nanoseconds; nothing here reads a clock.
//!
//! The account is a token bucket with a fixed capacity. It fills at the budgeted fraction of wall time, and the precautions' cost in all
//! threads drains it. When it is empty, precautions are paused until the recent cost of the rest fits the budget: first those that exceed
//! it alone, then those that cost most relative to their risk. One that has just resumed can be paused again before the bucket is empty.
//!
//! A precaution that is watched gets a look for data races before it pauses (`looks`).
//!
//! `Account::review` takes no lock, so a signal, a `longjmp` or a fork may interrupt it anywhere.

use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

use model::budget::{PERCENT, RACE};

use super::looks::Looks;
use super::meter::{Precaution, WINDOW};
use crate::protocol::lock::Scan;

/// What the precautions of data races may cost at once. A short program never gets to the end of it.
pub(super) const ALLOWANCE: u64 = 20_000_000;
/// The part of that for a precaution that ranks above a race and exceeds the budget alone. Its code may be correct.
const UNPROVEN: u64 = ALLOWANCE / 4;
/// The least time between two reviews.
const PERIOD: u64 = 1_000_000;

/// The state of the bucket.
#[derive(Debug)]
#[repr(align(64))]
pub(super) struct Account {
    allowance: u64,
    /// How much of it is spent.
    spent: AtomicU64,
    reviewed: AtomicU64,
    /// When the next precaution is to resume; 0: none is paused.
    due: AtomicU64,
}

impl Account {
    pub(super) const fn new(allowance: u64) -> Self {
        Self { allowance, spent: AtomicU64::new(0), reviewed: AtomicU64::new(0), due: AtomicU64::new(0) }
    }

    pub(super) fn open(&self, now: u64) {
        self.reviewed.store(now, Relaxed);
    }

    /// Whether a paused precaution may resume before its time. That leaves a part of the allowance to the others.
    pub(super) fn has_room(&self) -> bool {
        self.spent.load(Relaxed) < self.allowance - self.allowance / 4
    }

    pub(super) fn due(&self) -> Option<u64> {
        Some(self.due.load(Relaxed)).filter(|&due| due != 0)
    }

    /// Pauses and resumes precautions, unless that was done a moment ago. `budget` is in millionths. Returns whether it did review.
    pub(super) fn review<'a>(&self, all: impl Iterator<Item = Precaution<'a>> + Clone, looks: &Looks, budget: u64, now: u64) -> bool {
        let last = self.reviewed.load(Relaxed);
        let elapsed = now.saturating_sub(last);
        if elapsed < PERIOD || self.reviewed.compare_exchange(last, now, Relaxed, Relaxed).is_err() {
            return false;
        }
        let share = |time: u64| (time / PERCENT).saturating_mul(budget) / 100;
        let all = Scan(all);
        let is_free = |one: Precaution<'_>| one.record.is_some_and(|record| record.is_kept(now));
        let cost: u64 = all.clone().map(|one| one.review(elapsed) * u64::from(!is_free(one))).sum();
        let spent = (self.spent.load(Relaxed) + cost).saturating_sub(share(elapsed)).min(self.allowance);
        self.spent.store(spent, Relaxed);
        let (rates, affordable) = (all.clone().map(|one| (one, one.rate(now))).filter(|&(_, rate)| rate != 0), share(WINDOW));
        // One that is on only for a look or a visit is as good as paused.
        let rates = Scan(rates.filter(|(one, _)| !one.record.is_some_and(|record| record.is_needed(now))));
        let must_pause = |&(one, rate): &(Precaution<'_>, u64)| {
            spent == self.allowance || one.is_on_trial(now) || one.meter.weight > RACE && rate > affordable && spent >= UNPROVEN
        };
        while rates.clone().map(|(_, rate)| rate).sum::<u64>() > affordable {
            let dearest = rates.clone().max_by_key(|&(one, rate)| (rate > affordable, rate / one.meter.weight.max(1)));
            let Some((one, _)) = dearest.filter(must_pause) else { break };
            if !looks.before_pause(one, now) {
                one.pause(now);
            }
        }
        all.clone().filter(|one| one.due().is_some_and(|due| due <= now)).for_each(|one| one.resume(now));
        self.due.store(all.filter_map(Precaution::due).min().unwrap_or(0), Relaxed);
        true
    }
}

#[cfg(test)]
mod tests {
    use core::sync::atomic::AtomicU8;
    use std::vec::Vec;

    use super::super::meter::Meter;
    use super::*;

    const MILLISECOND: u64 = 1_000_000;

    /// Runs precautions of these weights under a budget of 5 %. `cost` gives the microseconds that one costs in a millisecond in which it
    /// is on. Returns each one's percent of time on and pauses, and the cost of all in milliseconds.
    fn run(weights: &[u64], milliseconds: u64, cost: impl Fn(usize, u64) -> u64) -> (Vec<(u64, u32)>, u64) {
        run_with(weights, milliseconds, |index, one, time| one.charge(cost(index, time) * 1000))
    }

    fn run_with(weights: &[u64], milliseconds: u64, during: impl Fn(usize, Precaution<'_>, u64)) -> (Vec<(u64, u32)>, u64) {
        let line = |&weight| {
            let mut meter = Meter::default();
            meter.weight = weight;
            (AtomicU8::new(0), meter)
        };
        let (table, account): (Vec<_>, _) = (weights.iter().map(line).collect(), Account::new(ALLOWANCE));
        let all = table.iter().map(|(switch, meter)| Precaution { switch, meter, record: None });
        for time in 1..=milliseconds {
            all.clone().enumerate().filter(|(_, one)| one.is_on()).for_each(|(index, one)| during(index, one, time));
            account.review(all.clone(), &Looks::new(), 5 * PERCENT, time * MILLISECOND);
        }
        let end = milliseconds * MILLISECOND;
        let each = all.clone().map(|one| (one.time_on(0, end) * 100 / end, one.pauses())).collect();
        (each, all.map(Precaution::cost).sum::<u64>() / MILLISECOND)
    }

    #[test]
    fn a_short_run_a_cheap_one_and_bursts_pause_nothing() {
        assert_eq!(run(&[1], 20, |_, _| 1000).0, [(100, 0)]);
        assert_eq!(run(&[1, 1], 10_000, |_, _| 24).0, [(100, 0), (100, 0)]);
        assert_eq!(run(&[1], 10_000, |_, time| if time % 1000 < 15 { 1000 } else { 0 }).0, [(100, 0)]);
    }

    #[test]
    fn a_hot_precaution_is_tried_less_and_less_often_and_a_cold_one_stays_on() {
        let (each, cost) = run(&[1, 1], 60_000, |index, _| [500, 1][index]);
        assert_eq!(each, [(0, 11), (100, 0)]);
        assert!(cost < 60 + 20 + 11 * 5, "{cost} ms");
    }

    #[test]
    fn a_lock_of_the_discipline_comes_before_a_race_but_pauses_soon_if_it_is_hot() {
        let (each, _) = run(&[4 * RACE, RACE], 60_000, |index, _| [40, 30][index]);
        assert!(each[0] == (100, 0) && each[1].1 > 0, "{each:?}");
        assert_eq!([RACE, 4 * RACE].map(|weight| run(&[weight], 20, |_, _| 1000).1), [20, 6]);
    }

    #[test]
    fn the_dearest_per_risk_pauses_first() {
        let (each, cost) = run(&[16, 1], 60_000, |index, _| [40, 30][index]);
        assert!(each[0] == (100, 0) && each[1].1 > 0, "{each:?}");
        assert!(cost <= 60_000 * 5 / 100 + 20, "{cost} ms");
    }

    #[test]
    fn cheap_precautions_with_uneven_samples_stay_on_beside_dear_ones() {
        let cheap = |index: usize, time: u64| if time % 50 == 10 * index as u64 { 150 } else { 0 };
        let (each, cost) = run(&[1; 7], 10_000, |index, time| if index < 4 { cheap(index, time) } else { 18 });
        assert_eq!(each[..4], [(100, 0); 4]);
        // Each pause comes a moment after the budget is exceeded.
        let pauses: u32 = each.iter().map(|&(_, pauses)| pauses).sum();
        assert!(cost <= 10_000 * 5 / 100 + 20 + u64::from(pauses), "{cost} ms, {each:?}");
    }

    #[test]
    fn a_weak_precaution_does_not_pause_for_one_that_exceeds_the_budget_alone() {
        let (each, _) = run(&[16, 1], 10_000, |index, _| [100, 10][index]);
        assert!(each[0].1 > 0 && each[1] == (100, 0), "{each:?}");
    }

    #[test]
    fn a_precaution_that_has_cooled_down_stays_on() {
        assert_eq!(run(&[1], 10_000, |_, time| if time < 500 { 500 } else { 1 }).0, [(93, 3)]);
    }

    #[test]
    fn waits_at_the_same_time_count_once_and_the_first_long_one_in_part() {
        let (switch, meter) = (AtomicU8::new(0), Meter::default());
        let one = Precaution { switch: &switch, meter: &meter, record: None };
        one.charge_wait(0, 100, || u64::MAX);
        one.charge_wait(50, 120, || u64::MAX);
        assert_eq!(one.cost(), 120);
        one.charge_wait(1000, 1000 * MILLISECOND, || u64::MAX);
        assert!(one.cost() < ALLOWANCE / 4);
    }

    #[test]
    fn a_wait_costs_the_idle_time_of_processors_and_at_least_that_of_parking() {
        let cost = |idle| {
            let (switch, meter) = (AtomicU8::new(0), Meter::default());
            let one = Precaution { switch: &switch, meter: &meter, record: None };
            one.charge_wait(0, 300_000, || idle);
            one.cost()
        };
        assert_eq!([0, 100_000, 900_000].map(cost), [10_000, 100_000, 300_000]);
    }

    #[test]
    fn a_wait_at_a_gap_counts_only_if_it_stalls() {
        let cost = |length| {
            let waits = |_, one: Precaution<'_>, _| one.charge_wait(0, length * MILLISECOND, || u64::MAX);
            run_with(&[model::budget::GAP], 1, waits).1
        };
        assert_eq!([20, 60].map(cost), [0, 1]);
    }

    #[test]
    fn a_rare_long_wait_or_slow_sample_pauses_no_cheap_precaution_beside_a_dear_one_but_frequent_ones_do() {
        let pauses = |period: u64| {
            let during = |index, one: Precaution<'_>, time: u64| match index {
                0 if time.is_multiple_of(period) => one.charge_wait((time - 4) * MILLISECOND, time * MILLISECOND, || u64::MAX),
                0 if time % period == period / 2 => one.charge(2_560_000),
                0 => one.charge(5000),
                _ => one.charge(MILLISECOND / 2),
            };
            run_with(&[4 * RACE, RACE], 5000, during).0[0].1
        };
        assert!(pauses(300) == 0 && pauses(40) > 0, "{:?}", [300, 40].map(pauses));
    }
}
