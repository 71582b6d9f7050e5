//! Conflicts between threads: two events overlap in memory, and do not both read.

use std::collections::{BTreeSet, VecDeque};

use model::event::{EventKind, Range};
use model::ids::ThreadId;
use rustc_hash::FxHashMap;

use super::event::{Event, EventId};

/// Memory is looked up in words of so many bytes.
const WORD: u64 = 4;
/// Of a larger access, only so many bytes are looked up. Later events are compared with the whole of the last so many such accesses.
const MOST_BYTES: u32 = 1 << 14;
const MOST_LARGE: usize = 64;
/// What all system calls are taken to write.
const OUTSIDE: Range = Range { address: 0, length: 1 };

/// How an event uses its memory. Each analysis decides what synchronization counts as.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
pub struct Conflicts {
    words: FxHashMap<u64, Vec<Last>>,
    /// The rest of the large accesses, the latest last.
    large: VecDeque<Last>,
}

type Last = (EventId, ThreadId, Range, Use);

impl Conflicts {
    /// Adds the next event. Returns the last events of other threads that it conflicts with.
    pub fn add(&mut self, at: EventId, event: &Event, own: Use) -> BTreeSet<EventId> {
        let (mut found, thread) = (BTreeSet::new(), event.operation.thread);
        let Some(range) = event.footprint() else { return found };
        // Notes a conflict, and says whether the earlier use is still the last of its kind.
        let mut meet = |&(earlier, other, bytes, used): &Last| {
            let overlaps = bytes.overlaps(range);
            found.extend((overlaps && other != thread && (own, used) != (Use::Read, Use::Read)).then_some(earlier));
            !(overlaps && (other, used) == (thread, own))
        };
        for word in event.words() {
            let last = self.words.entry(word).or_default();
            last.retain(&mut meet);
            last.push((at, thread, range, own));
        }
        self.large.iter().for_each(|last| _ = meet(last));
        if range.length > MOST_BYTES {
            let rest = Range { address: range.address.saturating_add(MOST_BYTES.into()), length: range.length - MOST_BYTES };
            self.large.retain(|&(_, other, bytes, used)| (other, bytes, used) != (thread, rest, own));
            self.large.drain(..self.large.len().saturating_sub(MOST_LARGE - 1));
            self.large.push_back((at, thread, rest, own));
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
