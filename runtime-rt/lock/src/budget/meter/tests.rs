//! Precautions under a budget of 5 %, on a simulated clock.

use std::vec::Vec;

use super::*;

const MILLISECOND: u64 = 1_000_000;
const STEP: u64 = MILLISECOND / 10;

/// Runs precautions, each with a known fault or without. `percent` gives what one costs in a millisecond in which it is on.
/// Returns each one's percent of time on and pauses, and the cost of all in milliseconds.
fn run(faults: &[bool], milliseconds: u64, percent: impl Fn(usize, Precaution<'_>, u64) -> f64) -> (Vec<(u64, u32)>, u64) {
    let table = Vec::from_iter(faults.iter().map(|&is_known| (AtomicU8::new(ON), Meter { known: is_known.into(), ..Meter::default() })));
    let account = Account { budget: (5 * PERCENT).into(), members: (faults.len() as u64).into(), paid: 0.into() };
    let (all, end) = (table.iter().map(|(switch, meter)| Precaution { switch, meter }), milliseconds * MILLISECOND);
    for now in (1..=end / STEP).map(|step| step * STEP) {
        for (index, one) in all.clone().enumerate() {
            if one.due().is_some_and(|due| due <= now) {
                one.resume(now);
            }
            let cost = std::time::Duration::from_nanos(STEP).mul_f64(percent(index, one, now / MILLISECOND) / 100.0).subsec_nanos();
            if one.is_on() && cost != 0 && one.charge(&account, cost.into(), now) {
                one.pause(now);
            }
        }
    }
    (all.clone().map(|one| (one.time_on(0, end) * 100 / end, one.pauses())).collect(), all.map(Precaution::cost).sum::<u64>() / MILLISECOND)
}

#[test]
fn a_short_run_a_cheap_one_and_bursts_pause_nothing() {
    assert_eq!(run(&[true], 5, |_, _, _| 100.0).0, [(100, 0)]);
    assert_eq!(run(&[true, false], 10_000, |_, _, _| 2.4).0, [(100, 0); 2]);
    assert_eq!(run(&[true], 10_000, |_, _, time| if time % 1000 < 5 { 100.0 } else { 0.0 }).0, [(100, 0)]);
}

#[test]
fn a_lock_may_use_the_shares_that_others_leave() {
    assert_eq!(run(&[true; 10], 10_000, |index, _, _| if index == 0 { 4.0 } else { 0.1 }).0, [(100, 0); 10]);
}

#[test]
fn a_hot_precaution_is_tried_less_and_less_often_and_one_within_its_share_stays_on() {
    let (each, _) = run(&[true, false], 60_000, |index, _, _| [50.0, 2.0][index]);
    assert_eq!(each, [(0, 11), (100, 0)]);
}

#[test]
fn a_precaution_with_no_known_fault_pauses_first() {
    let (each, _) = run(&[true, false], 20_000, |_, _, _| 4.0);
    assert!(each[0] == (100, 0) && each[1].1 > 0, "{each:?}");
}

#[test]
fn many_precautions_that_are_each_cheap_keep_the_budget_together() {
    let (each, cost) = run(&[true; 200], 2000, |_, _, _| 0.5);
    assert!(each.iter().all(|&(_, pauses)| pauses > 0) && cost <= 2000 * 5 / 100 + 10, "{cost} ms");
}

#[test]
fn a_precaution_that_has_cooled_down_stays_on() {
    assert_eq!(run(&[true], 10_000, |_, _, time| if time < 500 { 50.0 } else { 0.1 }).0, [(93, 3)]);
}

#[test]
fn a_pinned_precaution_cannot_be_paused() {
    let pins = |_, one: Precaution<'_>, time| {
        one.pin(time * MILLISECOND);
        100.0
    };
    assert_eq!(run(&[true], 1000, pins).0[0].0, 100);
}

#[test]
fn waits_at_the_same_time_count_once_and_the_first_long_one_in_part() {
    let one = Precaution { switch: &AtomicU8::new(ON), meter: &Meter::default() };
    let waits = [(0, 100), (50, 120), (2 * WINDOW, 3 * WINDOW), (3 * WINDOW, 3 * WINDOW + 20 * MILLISECOND)];
    assert_eq!(waits.map(|(began, ended)| one.price_of_wait(began, ended)), [100, 20, PATIENCE, 20 * MILLISECOND]);
}
