//! Optimistic reads (*glances*): one load without taking the lock, as in a seqlock (Lameter, 2005; `tryOptimisticRead` of Java's
//! `StampedLock`).
//!
//! A read region of a single load protects nothing after it, so writers need not see it. It is enough that no exclusive *tenure* (one
//! thread's ownership of the lock) overlapped the load. Nothing is written, and no full fence is needed.
//!
//! 1. Glance: read `last`, then the word. Nobody has the exclusive part.
//! 2. Load.
//! 3. The glance holds if `last` is as it was; else the load is done again under the lock.
//!
//! Why that is enough. A tenure writes `last` after it got the word (in U or X) and before any access under it, and gives the word up after
//! them. Let a load see what a tenure T wrote, or come between two accesses of T.
//!
//! - T wrote `last` before the first read of it. Then the word, read after that, showed T; or T had left, and the load came after it.
//! - T wrote `last` in between: the second read finds another value.
//! - T wrote `last` after the second read: its accesses come after that, so the load saw none of them.
//!
//! A thread that already has an entry for the lock takes the normal path, since acquiring and releasing must update that entry.

use super::atomic::{Ordering, fence};
use super::lock::{Lock, Me};

/// What a glance found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Glance(u64);

impl Glance {
    /// As the hook returns it, where 0 is none: the complement of `last`, so that a lock that nobody ever had exclusively gives one too.
    /// (Should `last` ever have all bits set, the lock is acquired.)
    #[inline(always)]
    #[must_use]
    pub const fn token(self) -> u64 {
        !self.0
    }
}

/// Looks whether this thread may read one thing without entering.
#[inline(always)]
#[must_use]
pub fn glance(me: Me, lock: &Lock) -> Option<Glance> {
    let last = lock.last.load(Ordering::Acquire);
    (lock.word().is_open_to_glances() && me.thread.is_at_ease(lock)).then_some(Glance(last))
}

/// Whether what was loaded since then is what a read hold would have let see. Hardened code has this inline.
#[inline(always)]
#[must_use]
pub fn holds(lock: &Lock, glance: Glance) -> bool {
    fence(Ordering::Acquire);
    lock.last.load(Ordering::Relaxed) == glance.0
}
