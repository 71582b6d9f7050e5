//! Decides which mutexes stay reserved for a thread that unlocks them within a scope: those that it held at a *pin*, a call of the hook
//! `model::abi::SCOPE_PIN`.
//!
//! Only mutexes locked after a pin are recorded, and all others count as held at it. So a thread without a pin pays nothing, and if the
//! list overflows, more mutexes are reserved than needed. Each list is private to its thread.

use crate::protocol::atomic::{AtomicU64, AtomicUsize, Ordering::Relaxed, array, constructor};

const ROOM: usize = if cfg!(feature = "loom") { 1 } else { 8 };

/// A reading of a thread's own event counter; 0 is before all events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Tick(pub u64);

/// The mutexes that were locked after the first pin and are still held, oldest first.
#[derive(Debug)]
pub(super) struct Later {
    length: AtomicUsize,
    mutexes: [(AtomicUsize, AtomicU64); ROOM],
}

impl Later {
    constructor! {
        pub(super) fn new() -> Self {
            Self { length: AtomicUsize::new(0), mutexes: array![(AtomicUsize::new(0), AtomicU64::new(0)); ROOM] }
        }
    }

    #[inline(always)]
    pub(super) fn clear(&self) {
        self.length.store(0, Relaxed);
    }

    #[inline(always)]
    pub(super) fn push(&self, mutex: usize, now: Tick) {
        let length = self.length.load(Relaxed);
        if let Some((address, locked)) = self.mutexes.get(length) {
            address.store(mutex, Relaxed);
            locked.store(now.0, Relaxed);
            self.length.store(length + 1, Relaxed);
        }
    }

    /// When `mutex` was locked, if no other one is recorded.
    #[inline(always)]
    pub(super) fn only(&self, mutex: usize) -> Option<Tick> {
        match self.length.load(Relaxed) {
            0 => Some(Tick(0)),
            1 if self.mutexes[0].0.load(Relaxed) == mutex => Some(Tick(self.mutexes[0].1.load(Relaxed))),
            _ => None,
        }
    }

    /// Forgets the latest locking of `mutex`, and returns when it was.
    #[inline(always)]
    pub(super) fn remove(&self, mutex: usize) -> Tick {
        let length = self.length.load(Relaxed);
        let at = |index: usize| &self.mutexes[index % ROOM];
        let Some(found) = (0..length).rfind(|&index| at(index).0.load(Relaxed) == mutex) else { return Tick(0) };
        let locked = Tick(at(found).1.load(Relaxed));
        for index in found + 1..length {
            at(index - 1).0.store(at(index).0.load(Relaxed), Relaxed);
            at(index - 1).1.store(at(index).1.load(Relaxed), Relaxed);
        }
        self.length.store(length - 1, Relaxed);
        locked
    }
}
