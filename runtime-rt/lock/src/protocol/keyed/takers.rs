//! Which threads may have reserved a mutex: *taken* it without locking it, or kept it as they unlocked it. The runtime writes nothing into
//! a mutex, so this is a separate table, hashed by address. The reservation itself is an entry in its thread's record, so mutexes that share
//! a cell never wait for each other.
//!
//! | bits of a cell | content |
//! |---|---|
//! | 0-27 | with `SOLE`, the slot of the only thread; else bit `n` for the threads whose slot is `n` modulo 28 |
//! | 28 | `SOLE` |
//! | 32-63 | the number of changes, so that no thread is removed over a new take |
//!
//! A taker writes its entry, joins the cell, and then reads the mutex. A locker locks the mutex and then reads the cell. So one of them sees
//! the other. A thread stays in the cell until another one finds that it has no entry there. Nothing here waits.

use crate::protocol::atomic::{AtomicU64, Ordering, fence_after_swap};
use crate::protocol::domain::Domain;
use crate::protocol::entry::{Blocker, Entry};
use crate::protocol::hold::Slot;
use crate::protocol::lock::Me;

const CELL_BITS: u32 = 11;
/// The length of the table.
pub const CELLS: usize = if cfg!(feature = "loom") { 1 } else { 1 << CELL_BITS };

const CLASSES: u32 = 28;
const SOLE: u32 = 1 << CLASSES;

/// The takers of one mutex.
#[derive(Clone, Copy, Debug)]
pub struct Takers {
    /// Its cell.
    pub cell: &'static AtomicU64,
    /// Its reservation.
    pub wanted: Entry,
}

/// The cell of a reservation. Objects with a mutex often lie a power of two apart.
#[inline(always)]
#[must_use]
pub fn cell_of(reservation: Entry) -> usize {
    const GOLDEN: usize = 0x9e37_79b9_7f4a_7c15;
    (reservation.key().wrapping_mul(GOLDEN) >> (usize::BITS - CELL_BITS)) & (CELLS - 1)
}

impl Takers {
    /// After this thread has written its entry: shows it to lockers if no other thread is in the cell. If not, `join` must follow.
    #[inline(always)]
    #[must_use]
    pub fn enter(self, me: Me) -> bool {
        let seen = self.load();
        threads(seen) == sole(me.slot()) && self.swap(seen, threads(seen))
    }

    /// Shows the entry to lockers, or returns another taker's.
    #[must_use]
    pub fn join(self, me: Me) -> Option<Blocker> {
        loop {
            let (seen, live, other) = self.scan(me.domain, Some(me.slot()));
            if other.is_some() || self.swap(seen, with(live, me.slot())) {
                return other;
            }
        }
    }

    /// Shows the entry of a thread that has the mutex locked. It goes before the takers that wait for it, which look again afterwards.
    #[inline(always)]
    pub fn keep(self, me: Me) {
        while !Some(self.load()).is_some_and(|seen| self.swap(seen, with(threads(seen), me.slot()))) {}
    }

    /// False if no thread but `except` has taken the mutex.
    #[inline(always)]
    #[must_use]
    pub fn may_exist(self, except: Option<Slot>) -> bool {
        let threads = threads(self.load());
        threads != 0 && Some(threads) != except.map(sole)
    }

    /// The reservation of a thread other than the caller, `except`, that has taken the mutex or waits to.
    #[must_use]
    pub fn find(self, domain: &Domain, except: Option<Slot>) -> Option<Blocker> {
        let (seen, live, other) = self.may_exist(except).then(|| self.scan(domain, except))?;
        let _ = live != threads(seen) && self.swap(seen, live);
        other
    }

    /// The cell, those of its threads that have an entry there, and another's reservation of the mutex.
    #[inline(never)]
    fn scan(self, domain: &Domain, except: Option<Slot>) -> (u64, u32, Option<Blocker>) {
        let seen = self.load();
        let (mut live, mut other, who) = (0, None, threads(seen) % SOLE);
        let slots = if threads(seen) & SOLE != 0 { who..who + 1 } else { 0..if who == 0 { 0 } else { domain.end() } };
        let listed = classes(threads(seen));
        for slot in slots.filter(|slot| listed >> (slot % CLASSES) & 1 != 0).filter_map(|slot| u16::try_from(slot).ok().map(Slot)) {
            for found in domain.thread(slot).scopes.reservations(slot).filter(|found| cell_of(found.entry) == cell_of(self.wanted)) {
                live = with(live, slot);
                other = other.or((Some(slot) != except && found.entry.covers(self.wanted)).then_some(found));
            }
        }
        (seen, live, other)
    }

    #[inline(always)]
    fn load(self) -> u64 {
        self.cell.load(Ordering::SeqCst)
    }

    #[inline(always)]
    fn swap(self, seen: u64, threads: u32) -> bool {
        let next = (seen | u64::from(u32::MAX)).wrapping_add(1) | u64::from(threads);
        self.cell.compare_exchange(seen, next, Ordering::SeqCst, Ordering::Relaxed).inspect(|_| fence_after_swap()).is_ok()
    }
}

/// The lower half of a cell.
#[inline(always)]
fn threads(cell: u64) -> u32 {
    (cell & 0xffff_ffff) as u32
}

#[inline(always)]
fn sole(slot: Slot) -> u32 {
    SOLE | u32::from(slot.0)
}

fn classes(threads: u32) -> u32 {
    if threads & SOLE == 0 { threads } else { 1 << (threads % SOLE % CLASSES) }
}

fn with(threads: u32, slot: Slot) -> u32 {
    if threads == 0 || threads == sole(slot) { sole(slot) } else { classes(threads) | classes(sole(slot)) }
}
