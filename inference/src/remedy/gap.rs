//! Proposes regions that end or begin at a synchronization: from checking a condition to waiting for it, and from creating a thread to
//! initializing its data.

use std::collections::BTreeSet;

use model::constraint::{Constraint, Region};
use predictor::ordered::Gather;

use super::exclusion::{exclusive, region};
use super::execution::{Event, Execution, Position};

/// For lost wake-ups: a thread read something in a critical section and began to wait there, and another wrote it in between. The first
/// constraints name the read and the write, so that the write takes the reader's mutex. The others are for a write that cannot name it: they keep it out of
/// the code from the read to the wait.
#[must_use]
pub fn wake_ups(failing: &Execution) -> Vec<Constraint> {
    let gap = |&(read, write): &(Event, Event)| {
        let waits = failing.threads.get(&read.thread)?.sleeps?;
        let is_between = (read.epoch + 1, read.unlocked) == (waits.epoch, waits.unlocked) && write.step <= waits.step;
        (write.writes && is_between).then_some((read, waits, write))
    };
    let gaps = || failing.conflicts.iter().rev().filter_map(gap);
    let by_mutex = gaps().filter_map(|(read, _, write)| apart(failing, (read.at, read.at), &write));
    // A trace does not show that a predicate has returned to the C++ library, so the wait may be that of its caller.
    let until_wait = |(read, waits, write): (Event, Event, Event)| {
        let places = failing.stack(waits.at).take(if read.at == waits.at { 2 } else { 1 });
        places.filter_map(move |at| apart(failing, (read.at, at), &write))
    };
    distinct(by_mutex.chain(gaps().flat_map(until_wait)))
}

/// For threads that start too early: one used something that its creator wrote only later. The use must keep out of the code from the creation to
/// that write. This orders the two for each thread by itself, where an injected order has one counter for all. The longest comes first, so
/// that one lock covers a whole initialization.
///
/// A use that comes before its write in a `passing` execution too is left out. Such a write initializes nothing: it may be the one
/// that stops the thread, and then the lock would keep the thread from all its work.
#[must_use]
pub fn early_starts(failing: &Execution, passing: &[Execution]) -> Vec<Constraint> {
    let sites = |run: &Execution, (used, _, write): &(Event, Position, Event)| (run.site(used.at), run.site(write.at));
    let harmless: BTreeSet<_> = passing.iter().flat_map(|run| early_uses(run).map(move |gap| sites(run, &gap))).gather();
    let gaps: Vec<(Event, Position, Event)> = early_uses(failing).filter(|gap| !harmless.contains(&sites(failing, gap))).collect();
    let whole = gaps.iter().filter_map(|&(used, at, _)| {
        let same = || gaps.iter().filter(|(other, ..)| other.thread == used.thread);
        let (first, last) =
            (same().map(|gap| gap.0).min_by_key(|used| used.number)?, same().map(|gap| gap.2).max_by_key(|write| write.number)?);
        apart(failing, (at, last.at), &first)
    });
    distinct(whole.chain(gaps.iter().filter_map(|&(used, at, write)| apart(failing, (at, write.at), &used))))
}

/// Each read of what the thread's creator wrote later, with the creation and that write.
fn early_uses(run: &Execution) -> impl Iterator<Item = (Event, Position, Event)> {
    run.conflicts.iter().filter_map(|&(used, write)| {
        let (creator, at, epoch) = run.threads.get(&used.thread)?.creator?;
        (write.writes && !used.writes && (write.thread, write.epoch) == (creator, epoch)).then_some((used, at, write))
    })
}

/// One lock around the code between two positions of a thread, and around one access of another.
fn apart(execution: &Execution, (from, to): (Position, Position), access: &Event) -> Option<Constraint> {
    let ((gap, _), site) = (region(execution, from, to)?, execution.site(access.at));
    Some(exclusive([Region { iterates: false, ..gap }, Region { from: site, to: site, iterates: false }]))
}

fn distinct(constraints: impl Iterator<Item = Constraint>) -> Vec<Constraint> {
    let mut seen = BTreeSet::new();
    constraints.filter(|constraint| seen.insert(constraint.clone())).collect()
}
