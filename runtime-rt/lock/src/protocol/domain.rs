//! All threads of a process, and what the protocol needs of the world around them.

use core::sync::atomic::{AtomicPtr, AtomicU16};

use super::atomic::{AtomicU32, AtomicU64, Ordering};
use super::graph::{Blocked, Needed};
use super::hold::Slot;
use super::slots::Slots;
use super::thread::Thread;

/// How many threads can hold injected locks at once; more run without.
pub const MAX_THREADS: usize = if cfg!(feature = "loom") {
    3
} else if cfg!(miri) {
    8
} else {
    10_240
};

/// Threads of this process that hold nothing and are blocked, or have ended. A thread leaves the set, with a fence, before it takes
/// anything. Domains that tests make leave it empty.
pub static RESTING: Slots = Slots::empty();

/// How many records are mapped at a time.
pub(crate) const BATCH: usize = 32;
/// How many records a domain has from the start. In the archive that is one batch.
pub(crate) const RESIDENT: usize = if cfg!(panic = "abort") { BATCH } else { MAX_THREADS };

/// Further records. All zero is a batch of free ones.
pub(crate) struct Batch {
    threads: [Thread; BATCH],
    waiting: [AtomicU64; BATCH],
}

/// By slot over `BATCH`, for the slots of this process from `RESIDENT` on. Those below `HIGH` are mapped, and stay so.
pub(crate) static BATCHES: [AtomicPtr<Batch>; MAX_THREADS.div_ceil(BATCH)] =
    [const { AtomicPtr::new(core::ptr::null_mut()) }; MAX_THREADS.div_ceil(BATCH)];
/// `Domain::high` in the archive, whose domain is read-only since it has pointers to functions.
pub(crate) static HIGH: AtomicU16 = AtomicU16::new(0);

fn batch_of(slot: usize) -> Option<&'static Batch> {
    // SAFETY: null, or zeroed memory of that size that is never unmapped.
    unsafe { BATCHES.get(slot / BATCH)?.load(Ordering::Acquire).as_ref() }
}

/// All threads. One per process; tests make their own.
#[derive(Debug)]
pub struct Domain {
    /// The records, by `Slot`.
    pub threads: &'static [Thread; RESIDENT],
    /// What each thread waits for, by `Slot`, as `wait::Waiting` packs it; 0: nothing.
    pub waiting: &'static [AtomicU64; RESIDENT],
    /// One more than the highest slot ever used.
    pub high: AtomicU32,
    /// Makes a parked thread, or one about to park, look again.
    pub unpark: fn(&Thread),
    /// Who must act before a thread that is blocked in this goes on.
    pub needed: fn(&'static Self, Blocked, &mut dyn FnMut(Slot)) -> Needed,
}

impl Domain {
    /// The record in this slot.
    #[inline(always)]
    #[must_use]
    pub fn thread(&self, slot: Slot) -> &'static Thread {
        let slot = usize::from(slot.0);
        self.threads.get(slot).unwrap_or_else(|| self.mapped(slot).0)
    }

    /// The record and the wait of a slot beyond the resident ones.
    #[inline(never)]
    fn mapped(&self, slot: usize) -> (&'static Thread, &'static AtomicU64) {
        batch_of(slot).map_or((&self.threads[0], &self.waiting[0]), |batch| (&batch.threads[slot % BATCH], &batch.waiting[slot % BATCH]))
    }

    /// What the thread in this slot waits for.
    #[inline(always)]
    #[must_use]
    pub fn waiting(&self, slot: Slot) -> &'static AtomicU64 {
        let slot = usize::from(slot.0);
        self.waiting.get(slot).unwrap_or_else(|| self.mapped(slot).1)
    }

    /// One more than the highest slot ever used.
    #[inline(always)]
    pub(crate) fn end(&self) -> u32 {
        if cfg!(panic = "abort") { HIGH.load(Ordering::Acquire).into() } else { self.high.load(Ordering::Acquire) }
    }

    /// Before a thread first uses a slot.
    #[cfg(not(feature = "loom"))]
    pub(crate) fn extend_to(&self, slot: Slot) {
        if cfg!(panic = "abort") {
            HIGH.fetch_max(slot.0 + 1, Ordering::SeqCst);
        } else {
            self.high.fetch_max(u32::from(slot.0) + 1, Ordering::SeqCst);
        }
    }

    /// Every slot whose thread may hold something.
    pub fn active(&self) -> impl Iterator<Item = Slot> {
        RESTING.absent(self.end() as usize)
    }

    /// Every slot that was ever in use.
    pub fn slots(&self) -> impl Iterator<Item = Slot> {
        (0..self.end()).map_while(|slot| u16::try_from(slot).ok().map(Slot))
    }
}
