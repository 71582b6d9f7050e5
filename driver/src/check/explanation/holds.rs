//! Where the locks were taken that the threads of a deadlock wait for. A fix edits one of those lines.

use std::collections::BTreeMap;

use model::event::EventKind;
use model::ids::ThreadId;
use model::trace::{Operation, Record};

use crate::build::sources::Sources;
use crate::check::verdict::stacks::Stacks;

/// A hold that keeps a thread waiting at the end of a trace.
pub(crate) struct Blocking {
    /// The index of the record that began it.
    pub(crate) since: usize,
    lock: u64,
    holder: ThreadId,
    waiter: ThreadId,
}

pub(crate) fn blocking(records: &[Record]) -> Vec<Blocking> {
    use EventKind::{Lock, ReadLock, TimedLock, TryLock, TryReadLock, Unlock, WaitReacquire, WaitRelease};
    let (mut held, mut found) = (BTreeMap::<u64, Vec<(ThreadId, usize)>>::new(), Vec::<Blocking>::new());
    for (at, record) in records.iter().enumerate() {
        match *record {
            Record::Done(Operation { thread, kind, range: Some(range), value: 0, operand, .. }) => match kind.kind() {
                Lock | ReadLock | TimedLock | TryLock | TryReadLock | WaitReacquire => {
                    held.entry(range.address).or_default().push((thread, at))
                }
                kind @ (Unlock | WaitRelease { .. }) => {
                    let holds = held.entry(if kind == Unlock { range.address } else { operand }).or_default();
                    match holds.iter().rposition(|&(holder, _)| holder == thread) {
                        Some(own) => drop(holds.remove(own)),
                        None => holds.clear(),
                    }
                }
                _ => {}
            },
            Record::Pending(Operation { thread: waiter, kind, range: Some(range), .. })
                if matches!(kind.kind(), Lock | ReadLock | WaitReacquire) =>
            {
                let holds = held.remove(&range.address).into_iter().flatten();
                found.extend(holds.map(|(holder, since)| Blocking { since, lock: range.address, holder, waiter }));
            }
            _ => {}
        }
    }
    found
}

/// A line for each. It has the lock's name from any call that names it, and the caller too, since many projects wrap their locks.
pub(super) fn told(records: &[Record], sources: &Sources<'_>) -> Vec<String> {
    let (holds, mut stacks, mut lines) = (blocking(records), Stacks::default(), Vec::new());
    for (at, record) in records.iter().enumerate() {
        let mut places = stacks.follow(record, sources).iter().rev().filter_map(|frame| sources.position(frame.site));
        let Some(Blocking { lock, holder, waiter, .. }) = holds.iter().find(|hold| hold.since == at) else { continue };
        let Some(place) = places.next() else { continue };
        let caller = places.next().map(|caller| format!(", called from {caller}")).unwrap_or_default();
        let name = records[at..].iter().chain(records).find_map(|record| match record {
            Record::Done(own) | Record::Pending(own) if own.kind.access().is_none() && own.range?.address == *lock => {
                sources.variable(own.site.filter(|&site| !sources.is_in_library(site))?)
            }
            _ => None,
        });
        let what = name.map_or_else(|| format!("the lock that {waiter} waits for"), |name| format!("{name}, which {waiter} waits for,"));
        lines.push(format!("{holder} took {what} at {place}{caller}"));
    }
    lines
}
