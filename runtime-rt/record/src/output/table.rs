//! Tables that only grow: entries lie in the mapping, in order of their making; an index beside them, in memory of the
//! process, finds them by content.
//!
//! Invariant: an entry is whole before the count covers it, and counted before the index shows it. Lookups take no lock.

use core::ops::Range;
use core::sync::atomic::{AtomicU32, Ordering};

use crate::sys::{self, Spin};

/// Defines a position in a table.
macro_rules! index {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(crate) struct $name(pub(crate) u32);

        impl From<$name> for u32 {
            fn from(index: $name) -> Self {
                index.0
            }
        }
    };
}

index!(
    /// A site; fits 22 bits.
    SiteIndex
);
index!(
    /// A pair.
    PairIndex
);
index!(
    /// Two sites that ran near each other.
    JointIndex
);
index!(
    /// A lock, by name.
    LockIndex
);
index!(
    /// A set of locks.
    SetIndex
);

impl SiteIndex {
    pub(crate) const BITS: u32 = 22;
}

impl SetIndex {
    pub(crate) const EMPTY: Self = Self(0);
}

/// The first so many entries have a small index of their own. In the large one each would cost a page fault.
const FEW: u32 = 1 << 14;
const FEW_SLOTS: usize = 2 * FEW as usize;

/// Entries of type `E`, found by hash.
#[derive(Debug)]
pub(crate) struct Table<E: 'static> {
    entries: &'static [E],
    count: &'static AtomicU32,
    slots: &'static [AtomicU32],
    insertion: Spin,
}

impl<E> Table<E> {
    /// Over entries whose number in use `count` holds.
    pub(crate) fn new(entries: &'static [E], count: &'static AtomicU32) -> Option<Self> {
        let slots = sys::leak(FEW_SLOTS + (entries.len() * 2).next_power_of_two())?;
        Some(Self { entries, count, slots, insertion: Spin::new() })
    }

    /// The entry that was interned under this number.
    #[inline]
    pub(crate) fn at(&self, index: impl Into<u32>) -> &'static E {
        &self.entries[index.into() as usize]
    }

    /// The entry, if it is one in use.
    pub(crate) fn get(&self, index: u32) -> Option<&'static E> {
        self.entries.get(index as usize)
    }

    /// How many are in use.
    pub(crate) fn count(&self) -> u32 {
        self.count.load(Ordering::Acquire)
    }

    /// The slots for a hash in the index that holds the entry with this number.
    #[expect(clippy::cast_possible_truncation, reason = "addresses have 64 bits here")]
    fn probe(&self, hash: u64, number: u32) -> impl Iterator<Item = &AtomicU32> {
        let slots = if number < FEW { &self.slots[..FEW_SLOTS] } else { &self.slots[FEW_SLOTS..] };
        (0..slots.len()).map(move |step| &slots[(hash as usize).wrapping_add(step) & (slots.len() - 1)])
    }

    fn find(&self, hash: u64, is: &impl Fn(&E) -> bool) -> Option<u32> {
        self.find_beside(0, hash, is).or_else(|| if self.count() > FEW { self.find_beside(FEW, hash, is) } else { None })
    }

    fn find_beside(&self, number: u32, hash: u64, is: &impl Fn(&E) -> bool) -> Option<u32> {
        self.probe(hash, number)
            .map(|slot| slot.load(Ordering::Acquire))
            .take_while(|&number| number != 0)
            .map(|number| number - 1)
            .find(|&number| self.get(number).is_some_and(is))
    }

    /// The entry that is so; made by `fill` on a zeroed one if there is none. `None` when the table is full.
    pub(crate) fn intern(&self, hash: u64, is: impl Fn(&E) -> bool, fill: impl FnOnce(&E)) -> Option<u32> {
        if let Some(found) = self.find(hash, &is) {
            return Some(found);
        }
        let _taken = self.insertion.take();
        if let Some(found) = self.find(hash, &is) {
            return Some(found);
        }
        let number = self.count.load(Ordering::Relaxed);
        let entry = self.get(number)?;
        if !crate::output::mapping::populated(core::ptr::from_ref(entry).addr(), size_of::<E>()) {
            return None;
        }
        fill(entry);
        self.count.store(number + 1, Ordering::Release);
        self.probe(hash, number).find(|slot| slot.load(Ordering::Relaxed) == 0)?.store(number + 1, Ordering::Release);
        Some(number)
    }

    /// In a forked child: another thread may have been inserting.
    pub(crate) fn after_fork(&self) {
        self.insertion.unlock();
    }

    /// Forgets the index.
    pub(crate) fn clear_index(&self) {
        sys::zero(self.slots);
    }
}

/// Mixes bits well enough for tables (the finalizer of SplitMix64).
#[inline]
pub(crate) fn mix(mut bits: u64) -> u64 {
    bits = (bits ^ bits >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ bits >> 31
}

/// As `slice::partition_point`, for entries that are read by their number.
pub(crate) fn partition_point(mut numbers: Range<usize>, is_before: impl Fn(usize) -> bool) -> usize {
    // invariant: those below the range are before the point, and those above it are not.
    while !numbers.is_empty() {
        let middle = numbers.start.midpoint(numbers.end);
        numbers = if is_before(middle) { middle + 1..numbers.end } else { numbers.start..middle };
    }
    numbers.start
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_are_found_in_both_indices_until_the_table_is_full() {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let table = Table::<AtomicU32>::new(sys::leak(2 * FEW as usize).expect("memory"), &COUNT).expect("memory");
        let intern =
            |n: u32| table.intern(mix(n.into()), |entry| entry.load(Ordering::Relaxed) == n, |entry| entry.store(n, Ordering::Relaxed));
        for n in (0..2 * FEW).chain(0..2 * FEW) {
            assert_eq!(intern(n), Some(n));
        }
        assert_eq!(intern(2 * FEW), None);
    }
}
