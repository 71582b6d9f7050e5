//! What waiters have noted about a hold that keeps them waiting, for `inspect`, and about their own waits, for `turns`.

use core::sync::atomic::{AtomicBool, AtomicU32, AtomicU64};

use super::scope::MAX_ENTRIES;
use super::thread::MAX_HOLDS;

/// For each thread: its keyed entries, its other holds, and a lock word that it owns without an entry.
pub(crate) const WATCHES: usize = MAX_ENTRIES + MAX_HOLDS + 1;

/// What is known about one hold.
#[derive(Debug)]
pub(crate) struct Watch {
    /// Its ticket or its entry; 0: none.
    pub(crate) hold: AtomicU32,
    pub(crate) inspections: AtomicU32,
    pub(crate) inspected: AtomicU64,
    /// The holder's processor time when the watch began.
    pub(crate) cpu: AtomicU64,
}

/// A thread's recent conflicts. Times are in nanoseconds.
#[derive(Debug)]
pub(crate) struct Turns {
    /// When the last one ended.
    pub(crate) conflict: AtomicU64,
    /// Until when it takes turns.
    pub(crate) busy_until: AtomicU64,
    /// The end of its turn.
    pub(crate) until: AtomicU64,
    /// Whether it has reserved a mutex and waits for the owner, which had better not wait for it.
    pub(crate) awaits_owner: AtomicBool,
}

impl Turns {
    pub(super) const fn new() -> Self {
        Self { conflict: AtomicU64::new(0), busy_until: AtomicU64::new(0), until: AtomicU64::new(0), awaits_owner: AtomicBool::new(false) }
    }
}

impl Watch {
    pub(super) const fn new() -> Self {
        Self { hold: AtomicU32::new(0), inspections: AtomicU32::new(0), inspected: AtomicU64::new(0), cpu: AtomicU64::new(0) }
    }
}
