//! Counted events of one process: the table that follows the sections of a recording (`recording`) when operations are recorded.
//!
//! | offset | bytes | content |
//! |---|---|---|
//! | [`COUNT`] | 4 | entries in use |
//! | [`OFFSET`] | 32 each | `event u32, arguments u32 × 5, count u64` |
//!
//! Arguments are indices of the recording's sites; unused ones are 0.

use alloc::vec::Vec;

use crate::profiling::recording::{self, BadRecording, Bytes};

/// Where the recording's header holds the number of entries.
pub const COUNT: usize = recording::USED_AFTER_FREE + 4;
/// Where the entries begin.
pub const OFFSET: usize = recording::SIZE.next_multiple_of(4096);
/// Bytes of one entry.
pub const ENTRY: usize = 32;
/// How many entries there is room for.
pub const CAPACITY: usize = 1 << 23;
/// Bytes of a recording with this table.
pub const SIZE: usize = OFFSET + ENTRY * CAPACITY;
/// Basic blocks from one sample to the next, on average, while recording pauses.
pub const SAMPLED_BLOCKS: u16 = 2048;

/// What is counted; the arguments are given with each. A *pair* is head, tail, first and second access.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Event {
    /// (call or function entry): it ran while recorded.
    Ran = 1,
    /// (first site of a basic block, or function entry): estimated executions while recording paused.
    Skipped,
    /// (site): it ran after the first thread was created, or created one.
    Threaded,
    /// (call, function entry): the call entered the function, directly or through library code.
    Entered,
    /// (site, n): between 2^n and 2^(n+1) nanoseconds passed from it to the thread's next hook.
    Gap,
    /// (call or access): the thread waited in it.
    Waited,
    /// (access or call): the thread spun on it, or polled descriptors in it.
    Spun,
    /// (pair): the thread waited between its accesses.
    PairWaited,
    /// (pair, remote access): the remote access came between, unserializably.
    Interleaved,
    /// (library call, remote access): the remote write came between two accesses of one execution of the call.
    Torn,
    /// (pair): its accesses, to any addresses, followed each other closely.
    Linked,
    /// (pair): the same within one critical section.
    LinkedUnderLock,
    /// (pair): the second access went through the pointer that the first one loaded.
    Dereferenced,
    /// (access, access): they conflict, and only an unrelated mutex or atomic ordered them.
    WeaklyOrdered,
    /// (access): another thread had made a conflicting access to the address since this thread's last one.
    Migrated,
    /// (): the process called `exit` with status 0.
    Succeeded,
}

impl Event {
    const ALL: [Self; 16] = [
        Self::Ran,
        Self::Skipped,
        Self::Threaded,
        Self::Entered,
        Self::Gap,
        Self::Waited,
        Self::Spun,
        Self::PairWaited,
        Self::Interleaved,
        Self::Torn,
        Self::Linked,
        Self::LinkedUnderLock,
        Self::Dereferenced,
        Self::WeaklyOrdered,
        Self::Migrated,
        Self::Succeeded,
    ];
}

/// One entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Counter {
    /// What happened.
    pub event: Event,
    /// Where; each is within its range.
    pub arguments: [usize; 5],
    /// How often.
    pub count: u64,
}

/// Reads the table of a recording that has so many sites.
pub fn decode(bytes: &(impl Bytes + ?Sized), sites: usize) -> Result<Vec<Counter>, BadRecording> {
    let number = |bytes: &[u8]| bytes.iter().rev().fold(0, |number, &byte| number << 8 | usize::from(byte));
    let count = bytes.at(COUNT, 4).map(|bytes| number(&bytes)).filter(|&count| count <= CAPACITY);
    let count = count.ok_or(BadRecording { offset: COUNT, why: "it counts more entries than there is room for" })?;
    let table = bytes.at(OFFSET, count * ENTRY).ok_or(BadRecording { offset: OFFSET, why: "it ends before its last entry" })?;
    let counter = |entry: &[u8]| {
        let event = Event::ALL.into_iter().find(|event| *event as usize == number(&entry[..4]))?;
        let arguments: [usize; 5] = core::array::from_fn(|n| number(&entry[4 + 4 * n..8 + 4 * n]));
        let bound = |n: usize| if event == Event::Gap && n == 1 { 64 } else { sites };
        (0..5).all(|n| arguments[n] < bound(n)).then(|| Counter { event, arguments, count: number(&entry[24..]) as u64 })
    };
    let bad = |n: usize| BadRecording { offset: OFFSET + n * ENTRY, why: "it holds a counter that does not exist" };
    table.as_chunks::<ENTRY>().0.iter().enumerate().map(|(n, entry)| counter(entry).ok_or(bad(n))).collect()
}
