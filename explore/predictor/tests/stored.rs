//! A trace of each format still opens. Never regenerate them.
//!
//! `version-1.trace` is of the kernel `lost_update`. `version-2.trace` is of one schedule of `try_lock.c`.

use model::trace::{self, Record};
use predictor::candidates::{Code, Pattern, Scope, analyze};
use predictor::execution::{Builder, Execution};

fn version_2() -> Vec<Record> {
    let mut records = Vec::new();
    let keep = |record| {
        records.push(record);
        Some(())
    };
    trace::read(include_bytes!("golden/version-2.trace").as_chunks().0.iter().copied(), keep).expect("a trace");
    records
}

/// The threads that hold a lock at the end.
fn holders(records: &[Record]) -> Vec<u32> {
    let execution = Execution::of(records, &|_| None);
    let open = execution.sections().iter().filter(|section| section.release.is_none());
    open.map(|section| execution.events()[section.since].operation.thread.0).collect()
}

#[test]
fn version_2_shows_that_a_try_lock_succeeded() {
    assert_eq!(holders(&version_2()), [1, 2]);
}

#[test]
fn version_1_predicts_the_lost_update_of_either_thread() {
    let mut builder = Builder::default();
    trace::read(include_bytes!("golden/version-1.trace").as_chunks().0.iter().copied(), |record| builder.add(record)).unwrap();
    let candidates = analyze(&builder.finish(), &Code::default(), Scope::OneVariable).candidates;
    assert_eq!(Vec::from_iter(candidates.iter().map(|candidate| candidate.pattern)), [Pattern::StaleRead; 2]);
}
