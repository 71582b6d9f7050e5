//! The locking pattern of Park and Sen, "Randomized Active Atomicity Violation Detection in Concurrent Programs" (AtomFuzzer).
//!
//! An outermost critical section is an atomic block. A thread that is about to take a lock for the second time within one block is paused,
//! and atomicity is violated if another thread takes that lock first.

use alloc::collections::{BTreeMap, BTreeSet};

use model::event::{Event, EventKind};
use model::ids::ThreadId;

use crate::interface::strategy::Point;

#[derive(Debug, Default)]
struct Block {
    depth: u32,
    released: BTreeSet<u64>,
}

/// The atomic block of each thread that is in one.
#[derive(Debug, Default)]
pub(super) struct Blocks(BTreeMap<ThreadId, Block>);

fn taken(event: &Event) -> Option<u64> {
    event.range.filter(|_| matches!(event.kind, EventKind::Lock | EventKind::ReadLock | EventKind::WaitReacquire)).map(|lock| lock.address)
}

impl Blocks {
    /// Whether a thread has to wait before this event.
    pub(super) fn pauses(&self, thread: ThreadId, event: &Event) -> bool {
        taken(event).zip(self.0.get(&thread)).is_some_and(|(lock, block)| block.released.contains(&lock))
    }

    /// A thread performs an event. Returns whether that completes the pattern.
    pub(super) fn perform(&mut self, point: &Point<'_>, thread: ThreadId, event: &Event) -> bool {
        let block = self.0.entry(thread).or_default();
        match event.kind {
            EventKind::Unlock if block.depth > 1 => {
                block.depth -= 1;
                block.released.extend(event.range.map(|lock| lock.address));
            }
            EventKind::Unlock | EventKind::WaitRelease { .. } => *block = Block::default(),
            _ => block.depth += u32::from(taken(event).is_some()),
        }
        let is_overtaken = |other| point.event(other).is_some_and(|next| taken(next) == taken(event) && self.pauses(other, next));
        point.enabled.iter().any(|other| other != thread && is_overtaken(other))
    }
}
