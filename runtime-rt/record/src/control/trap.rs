//! The directed phase of AssetFuzzer on real threads (`model::prediction::trap`).
//!
//! A thread that makes a trap's first access is *armed*. It pauses in its vulnerable window: before it takes a lock again after releasing
//! one, or else before its second access. A pause ends by itself, which resolves thrashing.

use core::ops::Range;
use core::sync::atomic::AtomicU32;
use core::sync::atomic::Ordering::Relaxed;

use model::ids::SiteKey;
use model::prediction::trap::{MOST_TRAPS, Trap};

use super::slot::{Paused, Slot};
use crate::sys;

/// Threads wait in steps of so many nanoseconds.
const STEP: u32 = 200_000;
/// The steps of a pause: long enough for a client's next request.
const PATIENCE: u32 = 250;
/// Steps after the remote access, in which its thread finishes its unit of work.
const GRACE: u32 = 10;
/// So many pauses are made for each doubling of a window's occurrences, which spreads them over a long run.
const PAUSES: u32 = 8;

/// For each trap, the address of a thread's first access (0 if it is not armed) and how many locks it held there.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Armed([(usize, usize); MOST_TRAPS]);

#[derive(Debug)]
struct Set {
    trap: Trap,
    slot: Slot,
    windows: AtomicU32,
    early_remotes: AtomicU32,
}

/// The traps of a process.
#[derive(Debug, Default)]
pub(crate) struct Traps([Option<Set>; MOST_TRAPS]);

impl Set {
    fn pause(&self, address: usize) {
        let number = self.windows.fetch_add(1, Relaxed);
        if number.is_multiple_of((number / (2 * PAUSES) + 1).next_power_of_two()) && self.slot.take(Paused { address, tag: 0 }) {
            if self.slot.wait(0..PATIENCE, || sys::sleep(STEP)) {
                sys::sleep(GRACE * STEP);
            }
            self.slot.free();
        }
    }

    /// A remote access that comes too early waits for a window, unless its locks might keep the other thread from getting there.
    fn spring(&self, bytes: &Range<usize>, may_wait: bool) {
        if may_wait && self.early_remotes.fetch_add(1, Relaxed) < PAUSES {
            (0..PATIENCE).take_while(|_| self.slot.is_free()).for_each(|_| sys::sleep(STEP));
        }
        self.slot.end_if(|paused| bytes.contains(&paused.address));
    }
}

impl Traps {
    /// One more, if there is room for it.
    pub(crate) fn add(&mut self, trap: Trap) {
        if let Some(free) = self.0.iter_mut().find(|set| set.is_none()) {
            *free = Some(Set { trap, slot: Slot::default(), windows: AtomicU32::new(0), early_remotes: AtomicU32::new(0) });
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0[0].is_none()
    }

    /// Before an access by a thread that holds so many locks.
    pub(crate) fn access(&self, armed: &mut Armed, locks: usize, site: SiteKey, bytes: &Range<usize>) {
        for (set, armed) in self.0.iter().flatten().zip(&mut armed.0) {
            if site == set.trap.second && armed.0 != 0 {
                set.pause(core::mem::take(&mut armed.0));
            }
            if site == set.trap.remote {
                set.spring(bytes, locks == 0 && site != set.trap.first && site != set.trap.second);
            }
            if site == set.trap.first {
                *armed = (bytes.start, locks);
            }
        }
    }

    /// Before a thread that holds so many locks takes another.
    pub(crate) fn lock(&self, armed: &mut Armed, locks: usize) {
        for (set, (address, held)) in self.0.iter().flatten().zip(&mut armed.0) {
            if *address != 0 && locks < (*held).max(1) {
                set.pause(core::mem::take(address));
            }
        }
    }
}
