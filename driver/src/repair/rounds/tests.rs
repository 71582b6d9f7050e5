//! Tests of `rounds`.

use std::cell::RefCell;

use model::ids::{SiteKey, ThreadId};

use super::*;

/// The main thread makes so many calls, and then another takes so many steps.
fn trace(calls: usize, steps: u32) -> Vec<Record> {
    let call = |thread| Record::Call(ThreadId::new(thread), SiteKey(1));
    std::iter::repeat_n(call(0), calls).chain([call(1)]).chain((0..steps).map(Record::Step)).collect()
}

#[test]
fn a_round_is_shorter_for_longer_executions_and_counts_a_set_up_only_where_it_is_repeated() {
    assert_eq!(round(WORK, Start::Restore, &trace(0, 60)), 90_867);
    assert_eq!(round(WORK, Start::Restore, &trace(100_000, 60)), 90_867);
    assert_eq!(round(WORK, Start::Fork, &trace(100_000, 60)), 1322);
    assert_eq!([trace(0, 1_000_000), Vec::new()].map(|trace| round(WORK, Start::Restore, &trace)), [LEAST_ROUND; 2]);
}

#[test]
fn the_time_limit_changes_no_count_and_is_reported_once() {
    let warnings = RefCell::new(0);
    let observer = |_: Event<'_>| *warnings.borrow_mut() += 1;
    let [short, long] = [0, 3600].map(|seconds| Rounds::new(SearchSettings::default(), Duration::from_secs(seconds), &observer));
    [&short, &long].iter().for_each(|rounds| rounds.calibrate(Start::Restore, &trace(0, 60)));
    assert_eq!(short.round().executions, long.round().executions);
    assert_eq!([long.is_over(), short.is_over(), short.is_over()], [false, true, true]);
    assert_eq!(*warnings.borrow(), 1);
}
