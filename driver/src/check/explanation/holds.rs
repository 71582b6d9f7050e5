//! Where the locks were taken that the threads of a deadlock wait for. A fix edits one of those lines.

use std::collections::BTreeMap;

use model::ids::ThreadId;
use model::locking::{LockKind, Locking, Waits};
use model::trace::{Operation, Record};

use super::failure::Explanation;
use crate::build::sources::Sources;

/// What an operation does to a mutex or a reader-writer lock.
pub(crate) enum Change {
    Take { is_shared: bool, waits: Waits },
    Release,
}

/// A hold that keeps a thread waiting at the end of a trace.
pub(super) struct Blocking {
    /// The index of the record that began it.
    pub(super) since: usize,
    lock: u64,
    holder: ThreadId,
    waiter: ThreadId,
}

/// The lock that an operation has taken or released, by its address. `None` too if the C library has refused it.
pub(crate) fn change(operation: &Operation) -> Option<(u64, Change)> {
    let address = operation.range.filter(|_| operation.value == 0)?.address;
    match operation.kind.locking()? {
        Locking::Acquire { lock: LockKind::Mutex, shared, waits } => Some((address, Change::Take { is_shared: shared, waits })),
        Locking::Release(LockKind::Mutex) => Some((address, Change::Release)),
        Locking::Wait => Some((operation.operand, Change::Release)),
        _ => None,
    }
}

pub(super) fn blocking(records: &[Record]) -> Vec<Blocking> {
    let (mut held, mut found) = (BTreeMap::<u64, Vec<(ThreadId, usize)>>::new(), Vec::new());
    for (at, record) in records.iter().enumerate() {
        match *record {
            Record::Done(operation) if let Some((lock, change)) = change(&operation) => {
                let holds = held.entry(lock).or_default();
                match (change, holds.iter().rposition(|&(holder, _)| holder == operation.thread)) {
                    (Change::Take { .. }, _) => holds.push((operation.thread, at)),
                    (Change::Release, Some(own)) => drop(holds.remove(own)),
                    (Change::Release, None) => holds.clear(),
                }
            }
            Record::Pending(Operation { thread: waiter, kind, range: Some(range), .. }) if kind.takes_mutex() == Some(Waits::Forever) => {
                let holds = held.remove(&range.address).into_iter().flatten();
                found.extend(holds.map(|(holder, since)| Blocking { since, lock: range.address, holder, waiter }));
            }
            _ => {}
        }
    }
    found
}

/// A line for each. It has the lock's name from any call that names it, and the caller too, since many projects wrap their locks.
pub(super) fn told(explanation: &Explanation<'_>, sources: &Sources<'_>) -> Vec<String> {
    let records = explanation.traced.records();
    let (holds, mut lines) = (blocking(records), Vec::new());
    for (Blocking { since, lock, holder, waiter }, stack) in explanation.stacks(sources, |at, _| holds.iter().find(|hold| hold.since == at))
    {
        let mut places = stack.iter().rev().filter_map(|frame| sources.position(frame.site));
        let Some(place) = places.next() else { continue };
        let caller = places.next().map(|caller| format!(", called from {caller}")).unwrap_or_default();
        let name = records[*since..].iter().chain(records).find_map(|record| match record {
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
