//! What waiters have noted about a hold that keeps them waiting. `inspect` does the judging.

use core::sync::atomic::{AtomicU32, AtomicU64};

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

impl Watch {
    pub(super) const fn new() -> Self {
        Self { hold: AtomicU32::new(0), inspections: AtomicU32::new(0), inspected: AtomicU64::new(0), cpu: AtomicU64::new(0) }
    }
}
