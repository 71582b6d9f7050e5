//! The memory that a thread has used in its latest region, and that which the thread it last waited for had used (`budget::meetings`).
//! Only addresses are kept.

use core::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use core::sync::atomic::{AtomicBool, AtomicU32, AtomicU64};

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

/// A part of a thread's record.
#[derive(Debug)]
pub(crate) struct Touches {
    own: Ranges,
    /// Whether those are of an earlier region. They stay until the next touch, since the thread may first have to wait.
    is_stale: AtomicBool,
    /// How often it has locked a mutex outside of a region, and so may have handed its data on.
    sections: AtomicU32,
    awaited: Ranges,
    /// If it waited at a mutex: the other thread's slot plus one, and above that its `sections` then.
    behind: AtomicU64,
    /// That of one of the two regions.
    label: AtomicU32,
}

impl Touches {
    pub(super) const fn new() -> Self {
        Self {
            own: Ranges::new(),
            is_stale: AtomicBool::new(false),
            sections: AtomicU32::new(0),
            awaited: Ranges::new(),
            behind: AtomicU64::new(0),
            label: AtomicU32::new(0),
        }
    }

    /// An outermost region begins.
    #[inline(always)]
    pub(crate) fn begin_region(&self) {
        self.is_stale.store(true, Relaxed);
        self.awaited.count.store(0, Relaxed);
    }

    /// The thread has locked a mutex outside of a region, or waits for another thread. That may order what it did before with anything.
    #[inline(always)]
    pub(crate) fn forget(&self) {
        self.own.count.store(0, Relaxed);
        self.awaited.count.store(0, Relaxed);
        self.sections.store(self.sections.load(Relaxed).wrapping_add(1), Relaxed);
    }

    /// In a region.
    pub(crate) fn note(&self, range: Range) {
        if self.is_stale.load(Relaxed) {
            self.is_stale.store(false, Relaxed);
            self.own.count.store(0, Relaxed);
        }
        self.own.add(range);
    }

    /// The thread waits for a `holder`. If that is `at_mutex`, the holder can get ahead of it and hand its data on.
    #[inline(never)]
    pub(crate) fn wait_for(&self, holder: &Self, label: u32, at_mutex: Option<Slot>) {
        self.label.store(label, Relaxed);
        let sections = u64::from(holder.sections.load(Relaxed));
        self.behind.store(at_mutex.map_or(0, |slot| sections << 32 | (u64::from(slot.0) + 1)), Relaxed);
        self.awaited.count.store(0, Relaxed);
        holder.own.iter().for_each(|range| self.awaited.add(range));
    }

    /// The label of that wait, if this conflicts with what the awaited thread had used. `of` finds another thread's.
    pub(crate) fn conflict(&self, range: Range, of: impl Fn(Slot) -> &'static Self) -> Option<u32> {
        let is_handed_on = || {
            let behind = self.behind.load(Relaxed);
            let slot = u16::try_from(behind & 0xffff).ok().and_then(|slot| slot.checked_sub(1));
            slot.is_some_and(|slot| u64::from(of(Slot(slot)).sections.load(Relaxed)) != behind >> 32)
        };
        (self.awaited.iter().any(|other| other.conflicts(range)) && !is_handed_on()).then(|| self.label.load(Relaxed))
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
