//! A bit set of thread indices (slots) that any thread can change. The absent slots can be listed in time proportional to their number.

use core::sync::atomic::{AtomicU64, Ordering::SeqCst};

use super::domain::MAX_THREADS;
use super::hold::Slot;

const WORDS: usize = MAX_THREADS.div_ceil(64);

/// A set of slots.
#[derive(Debug)]
#[repr(align(64))]
pub struct Slots([AtomicU64; WORDS]);

impl Slots {
    /// The empty set.
    #[must_use]
    pub const fn empty() -> Self {
        Self([const { AtomicU64::new(0) }; WORDS])
    }

    /// Adds a slot, and returns whether it was absent.
    pub fn insert(&self, slot: Slot) -> bool {
        let bit = 1 << (slot.0 % 64);
        self.word(slot.0.into()).fetch_or(bit, SeqCst) & bit == 0
    }

    /// Removes a slot.
    pub fn remove(&self, slot: Slot) {
        self.word(slot.0.into()).fetch_and(!(1 << (slot.0 % 64)), SeqCst);
    }

    /// The slots below `end` that are not in the set.
    pub fn absent(&self, end: usize) -> impl Iterator<Item = Slot> {
        let mut from = 0;
        core::iter::from_fn(move || {
            while from < end {
                let rest = !self.word(from).load(SeqCst) >> (from % 64);
                if rest != 0 {
                    from += rest.trailing_zeros() as usize + 1;
                    return u16::try_from(from - 1).ok().filter(|_| from <= end).map(Slot);
                }
                from = (from | 63) + 1;
            }
            None
        })
    }

    fn word(&self, slot: usize) -> &AtomicU64 {
        &self.0[slot / 64 % WORDS]
    }
}
