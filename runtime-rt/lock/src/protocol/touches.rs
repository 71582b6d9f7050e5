//! The addresses that a thread has used in its latest region or critical section, and those of the thread that it last waited for
//! (`budget::meetings`).

use core::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use core::sync::atomic::{AtomicBool, AtomicU16, AtomicU32, AtomicU64};

use super::hold::Slot;

/// Some bytes of one lock's data, in one word, since other threads read it without a lock. From the top: 40 bits of the address, 15 of
/// the length (0: all data of the lock), 8 of the lock's number, and one for a write.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Range(u64);

impl Range {
    const LONGEST: u64 = 0x7fff;
    const KIND: u64 = 0x1ff;

    /// At address 0 it is all data of that lock.
    pub(crate) fn new(lock: usize, address: usize, bytes: u32, writes: bool) -> Self {
        let bytes = if address == 0 { 0 } else { u64::from(bytes).clamp(1, Self::LONGEST) };
        Self((address as u64) << 24 | bytes << 9 | (lock as u64) << 1 & Self::KIND | u64::from(writes))
    }

    fn bounds(self) -> (u64, u64) {
        let (start, bytes) = (self.0 >> 24, self.0 >> 9 & Self::LONGEST);
        (start, if bytes == 0 { u64::MAX } else { start + bytes })
    }

    /// The two as one, if they are neighbors of one kind.
    fn join(self, other: Self) -> Option<Self> {
        let ((start, end), (first, last)) = (self.bounds(), other.bounds());
        let (lowest, bytes) = (start.min(first), end.max(last) - start.min(first));
        let fits = (self.0 ^ other.0) & Self::KIND == 0 && start <= last && first <= end && bytes <= Self::LONGEST;
        if fits { Some(Self(lowest << 24 | bytes << 9 | self.0 & Self::KIND)) } else { Some(self).filter(|_| self.0 == other.0) }
    }

    fn conflicts(self, other: Self) -> bool {
        let ((start, end), (first, last)) = (self.bounds(), other.bounds());
        (self.0 ^ other.0) & Self::KIND <= 1 && (self.0 | other.0) & 1 != 0 && start < last && first < end
    }
}

/// The latest few ranges. A scan of an array takes one place.
#[derive(Debug)]
struct Ranges {
    /// How many were added.
    count: AtomicU32,
    cells: [AtomicU64; 8],
}

impl Ranges {
    const fn new() -> Self {
        Self { count: AtomicU32::new(0), cells: [const { AtomicU64::new(0) }; _] }
    }

    fn iter(&self) -> impl Iterator<Item = Range> {
        self.cells.iter().take(self.count.load(Acquire) as usize).map(|cell| Range(cell.load(Relaxed)))
    }

    #[inline(never)]
    fn add(&self, new: Range) {
        if let Some((cell, joined)) = self.cells.iter().zip(self.iter()).find_map(|(cell, old)| Some((cell, old.join(new)?))) {
            return cell.store(joined.0, Relaxed);
        }
        let count = self.count.load(Relaxed);
        self.cells[count as usize % self.cells.len()].store(new.0, Relaxed);
        self.count.store(count.wrapping_add(1), Release);
    }
}

/// How a thread may pass its data to another.
#[derive(Clone, Copy)]
#[repr(u32)]
pub(crate) enum HandOver {
    /// It locks a mutex outside of a region.
    Section = 1,
    /// It gives up its holds, to wait for another thread.
    GiveUp = 1 << 16,
}

/// What keeps a thread waiting.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Awaited {
    Hold,
    Reservation,
    /// Of the mutex that it takes.
    Owner,
}

/// A part of a thread's record.
#[derive(Debug)]
pub(crate) struct Touches {
    own: Ranges,
    /// Whether those are of an earlier region. They stay until the next touch, since the thread may first have to wait.
    is_stale: AtomicBool,
    /// Whether they are of a region, and not of a critical section or other code.
    is_of_region: AtomicBool,
    /// How often it may have handed its data on, as a sum of `HandOver`.
    hand_overs: AtomicU32,
    awaited: Ranges,
    /// Whether it has waited for its present region or critical section.
    has_waited: AtomicBool,
    /// The slot of the thread that it waited for.
    other: AtomicU16,
    /// That thread's `hand_overs` then, and the bits of them that count.
    seen_hand_overs: AtomicU32,
    counted_hand_overs: AtomicU32,
    /// That of one of the two regions.
    label: AtomicU32,
}

impl Touches {
    pub(super) const fn new() -> Self {
        Self {
            own: Ranges::new(),
            is_stale: AtomicBool::new(false),
            is_of_region: AtomicBool::new(false),
            hand_overs: AtomicU32::new(0),
            awaited: Ranges::new(),
            has_waited: AtomicBool::new(false),
            other: AtomicU16::new(0),
            seen_hand_overs: AtomicU32::new(0),
            counted_hand_overs: AtomicU32::new(0),
            label: AtomicU32::new(0),
        }
    }

    /// An outermost region begins.
    #[inline(always)]
    pub(crate) fn begin_region(&self) {
        self.is_stale.store(true, Relaxed);
        self.has_waited.store(false, Relaxed);
    }

    /// What the thread has done so far may be ordered with anything that follows.
    #[inline(always)]
    pub(crate) fn forget(&self, by: HandOver) {
        self.own.count.store(0, Relaxed);
        self.has_waited.store(false, Relaxed);
        self.hand_overs.store(self.hand_overs.load(Relaxed).wrapping_add(by as u32), Relaxed);
    }

    pub(crate) fn note(&self, range: Range, is_in_region: bool) {
        if self.is_stale.load(Relaxed) || self.is_of_region.load(Relaxed) != is_in_region {
            self.own.count.store(0, Relaxed);
            self.is_stale.store(false, Relaxed);
            self.is_of_region.store(is_in_region, Relaxed);
        }
        self.own.add(range);
    }

    /// Notes what a thread that this one waits for has used.
    #[inline(never)]
    pub(crate) fn wait_for(&self, (slot, other): (Slot, &Self), label: u32, awaited: Awaited) {
        let hand_overs = other.hand_overs.load(Relaxed);
        if other.own.count.load(Relaxed) == 0 || other.is_of_region.load(Relaxed) == (awaited == Awaited::Owner) {
            return;
        }
        // Only the holder of a reservation can get ahead of its waiter, and pass the data on in a critical section.
        let least = if awaited == Awaited::Reservation { HandOver::Section } else { HandOver::GiveUp };
        // What it has used at earlier waits still counts if it has passed nothing on. So a race among many elements is found sooner.
        if awaited != Awaited::Reservation || (self.other.load(Relaxed), self.seen_hand_overs.load(Relaxed)) != (slot.0, hand_overs) {
            self.awaited.count.store(0, Relaxed);
        }
        self.has_waited.store(true, Relaxed);
        self.label.store(label, Relaxed);
        self.other.store(slot.0, Relaxed);
        self.counted_hand_overs.store((least as u32).wrapping_neg(), Relaxed);
        self.seen_hand_overs.store(hand_overs, Relaxed);
        other.own.iter().for_each(|range| self.awaited.add(range));
    }

    /// The label of that wait, if this conflicts with what the awaited thread had used. `of` finds another thread's.
    pub(crate) fn conflict(&self, range: Range, of: impl Fn(Slot) -> &'static Self) -> Option<u32> {
        let changed = || of(Slot(self.other.load(Relaxed))).hand_overs.load(Relaxed) ^ self.seen_hand_overs.load(Relaxed);
        let is_handed_on = || changed() & self.counted_hand_overs.load(Relaxed) != 0;
        let has_met = self.has_waited.load(Relaxed) && self.awaited.iter().any(|other| other.conflicts(range));
        (has_met && !is_handed_on()).then(|| self.label.load(Relaxed))
    }
}

#[cfg(test)]
mod tests {
    use super::Range;

    #[test]
    fn ranges_of_one_lock_conflict_if_they_overlap_and_one_is_written() {
        let written = Range::new(1, 0x7f00_0000_1000, 8, true).join(Range::new(1, 0x7f00_0000_1008, 8, true)).expect("neighbors");
        let others = [(1, 0x7f00_0000_100f), (1, 0x7f00_0000_1010), (1, 0x7f00_0000_0ff8), (2, 0x7f00_0000_1000), (1, 0)];
        assert_eq!(others.map(|(lock, address)| written.conflicts(Range::new(lock, address, 8, false))), [true, false, false, false, true]);
        assert!(!Range::new(1, 0, 8, false).conflicts(Range::new(1, 64, 8, false)));
    }
}
