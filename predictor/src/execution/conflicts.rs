//! Conflicts between threads: two events overlap in memory, and do not both read.

use std::collections::BTreeSet;

use model::event::{EventKind, Range};
use model::ids::ThreadId;
use rustc_hash::FxHashMap;

use super::event::{Event, EventId};

/// Memory is looked up in words of so many bytes.
const WORD: u64 = 4;
/// Of a larger access, only so many bytes are compared.
const MOST_BYTES: u32 = 1 << 14;
/// What all system calls are taken to write.
const OUTSIDE: Range = Range { address: 0, length: 1 };

/// How an event uses its memory. Each analysis decides what synchronization counts as.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Use {
    /// Conflicts with all but reads.
    Read,
    /// Conflicts with all.
    Write,
    /// A write that waits for a release.
    Acquire,
    /// A write that an acquisition waits for.
    Release,
}

/// The last use of each kind that each thread has made of each word.
#[derive(Debug, Default)]
pub struct Conflicts(FxHashMap<u64, Vec<(EventId, ThreadId, Range, Use)>>);

impl Conflicts {
    /// Adds the next event. Returns the last events of other threads that it conflicts with.
    pub fn add(&mut self, at: EventId, event: &Event, own: Use) -> BTreeSet<EventId> {
        let (mut found, thread) = (BTreeSet::new(), event.operation.thread);
        let Some(range) = event.footprint() else { return found };
        for word in event.words() {
            let last = self.0.entry(word).or_default();
            last.retain(|&(earlier, other, bytes, used)| {
                let overlaps = bytes.overlaps(range);
                found.extend((overlaps && other != thread && (own, used) != (Use::Read, Use::Read)).then_some(earlier));
                !(overlaps && (other, used) == (thread, own))
            });
            last.push((at, thread, range, own));
        }
        found
    }
}

impl Event {
    /// The memory or object that it touches. All system calls touch one byte that stands for the environment.
    #[must_use]
    pub fn footprint(&self) -> Option<Range> {
        if self.does() == Some(EventKind::External) { Some(OUTSIDE) } else { self.operation.range }
    }

    /// The numbers of the words of its footprint.
    #[must_use]
    pub fn words(&self) -> std::ops::Range<u64> {
        let words = |Range { address, length }| address / WORD..address.saturating_add(length.min(MOST_BYTES).into()).div_ceil(WORD);
        self.footprint().map_or(0..0, words)
    }
}
