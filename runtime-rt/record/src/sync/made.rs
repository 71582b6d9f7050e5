//! Groups locks that a loop initializes, such as an array of locks or one per object of a pool, into a lock class with one name.
//!
//! Two locks share a class, named after the call site, if that site initializes both within one function activation. So unrelated locks
//! that separate calls of a helper initialize stay apart. Not handled: statically initialized arrays keep one name per element. When the
//! table is full, locks are named by address.

use core::sync::atomic::{AtomicU32, AtomicUsize, Ordering};

use crate::memory::frame::Serial;
use crate::memory::shadow::Address;
use crate::output::table::SiteIndex;
use crate::sys::{self, Zeroed};

/// One lock that was made. Free while the address is 0.
#[derive(Debug)]
struct Entry {
    address: AtomicUsize,
    /// 1 + the site of its class, or 0.
    class: AtomicU32,
}

// SAFETY: atomic integers.
unsafe impl Zeroed for Entry {}

const ENTRIES: usize = 1 << 16;
const PROBES: usize = 64;

/// The class of each lock that was made.
#[derive(Debug)]
pub(crate) struct Made(&'static [Entry]);

/// The last lock that a thread made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Making {
    pub(crate) lock: Address,
    pub(crate) call: model::ids::SiteKey,
    pub(crate) activation: Serial,
}

impl Making {
    /// Whether the loop that made `earlier` made this one too.
    pub(crate) fn continues(self, earlier: Self) -> bool {
        (self.call, self.activation) == (earlier.call, earlier.activation) && self.lock != earlier.lock
    }
}

impl Made {
    pub(crate) fn new() -> Option<Self> {
        sys::leak(ENTRIES).map(Self)
    }

    /// A lock was made anew.
    pub(crate) fn set(&self, lock: Address, class: Option<SiteIndex>) {
        let claims = |entry: &&Entry| match entry.address.load(Ordering::Relaxed) {
            known if known == lock.0 => true,
            known => known == 0 && entry.address.compare_exchange(0, lock.0, Ordering::Relaxed, Ordering::Relaxed).is_ok(),
        };
        if let Some(entry) = self.probe(lock).find(claims) {
            entry.class.store(class.map_or(0, |class| class.0 + 1), Ordering::Relaxed);
        }
    }

    /// The class of a lock.
    pub(crate) fn class(&self, lock: Address) -> Option<SiteIndex> {
        let mut entries = self.probe(lock).take_while(|entry| entry.address.load(Ordering::Relaxed) != 0);
        let entry = entries.find(|entry| entry.address.load(Ordering::Relaxed) == lock.0)?;
        entry.class.load(Ordering::Relaxed).checked_sub(1).map(SiteIndex)
    }

    fn probe(&self, lock: Address) -> impl Iterator<Item = &'static Entry> {
        let first = (lock.0 >> 3).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (usize::BITS - ENTRIES.ilog2());
        let entries = self.0;
        (0..PROBES).map(move |n| &entries[(first + n) % ENTRIES])
    }
}
