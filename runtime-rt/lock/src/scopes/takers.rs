//! Tracks which threads may have *taken* a mutex: reserved it without locking it (`interpose::take`). The mutex may be in constant memory
//! and must not be written, so this is a separate table, hashed by address.
//!
//! | bits of a cell | content | changed by |
//! |---|---|---|
//! | 0-31 | bit `n`: a thread whose slot is `n` modulo 32 may have taken a mutex of this cell | set by that thread; cleared by any that finds it stale |
//! | 32-63 | the number of takes, so that no bit is cleared over a new one | each taker |
//!
//! The reservation itself is an entry in the taker's record, so mutexes that share a cell never wait for each other.

use core::sync::atomic::{AtomicPtr, AtomicU64, Ordering};

use crate::process::DOMAIN;
use crate::protocol::entry::{Blocker, Entry};
use crate::protocol::hold::Slot;
use crate::sys::mutex::Mutex;

const CELL_BITS: u32 = 11;
pub(super) const CELLS: usize = 1 << CELL_BITS;
const CLASSES: u32 = 32;
const TAKE: u64 = 1 << CLASSES;

type Table = [AtomicU64; CELLS];

static TABLE: Table = [const { AtomicU64::new(0) }; CELLS];
/// The table, from the first take on. Lock calls know it only by this, so a file that takes no mutex does not have it.
static IN_USE: AtomicPtr<Table> = AtomicPtr::new(core::ptr::null_mut());

/// The cell of a reservation. Objects with a mutex often lie a power of two apart.
#[inline(always)]
pub(super) fn cell_of(reservation: Entry) -> usize {
    const GOLDEN: usize = 0x9e37_79b9_7f4a_7c15;
    reservation.key().wrapping_mul(GOLDEN) >> (usize::BITS - CELL_BITS)
}

#[inline(always)]
fn in_use() -> Option<&'static Table> {
    // SAFETY: null, or the address of `TABLE`.
    unsafe { IN_USE.load(Ordering::SeqCst).as_ref() }
}

/// Whether this process has ever taken a mutex.
#[inline(always)]
pub(crate) fn exist() -> bool {
    in_use().is_some()
}

/// False if no thread but `except` has taken this mutex.
#[inline(always)]
pub(crate) fn may_have(mutex: Mutex, except: Option<Slot>) -> bool {
    in_use().is_some_and(|table| others(table[cell_of(Entry::reservation(mutex.address()))].load(Ordering::SeqCst), except) != 0)
}

/// The bits of a cell that may stand for a thread other than `except`. A thread is counted in `DOMAIN` before it sets its bit.
#[inline(always)]
fn others(seen: u64, except: Option<Slot>) -> u64 {
    let own = except.filter(|_| DOMAIN.end() <= CLASSES).map_or(0, bit);
    (seen % TAKE) & !own
}

#[inline(always)]
fn bit(slot: Slot) -> u64 {
    1 << (u32::from(slot.0) % CLASSES)
}

/// Shows lockers the reservation that this thread has just written into its record. Returns another taker's, if there is one.
pub(crate) fn join(me: Slot, wanted: Entry) -> Option<Blocker> {
    if !exist() {
        IN_USE.store((&raw const TABLE).cast_mut(), Ordering::SeqCst);
    }
    let cell = &TABLE[cell_of(wanted)];
    loop {
        let seen = cell.load(Ordering::SeqCst);
        let (live, other) = scan(seen, wanted, Some(me));
        if cell.compare_exchange(seen, live.wrapping_add(TAKE) | bit(me), Ordering::SeqCst, Ordering::Relaxed).is_ok() {
            return other;
        }
    }
}

/// The reservation of a thread other than `except` that has taken this mutex, or waits to.
#[inline(never)]
pub(super) fn find(mutex: Mutex, except: Option<Slot>) -> Option<Blocker> {
    let wanted = Entry::reservation(mutex.address());
    let cell = &in_use()?[cell_of(wanted)];
    let seen = cell.load(Ordering::SeqCst);
    let (live, other) = scan(seen, wanted, except);
    if live != seen {
        let _ = cell.compare_exchange(seen, live, Ordering::SeqCst, Ordering::Relaxed);
    }
    other
}

/// A cell's value without its stale bits, and a reservation of `wanted` by one of its threads.
#[inline(never)]
fn scan(seen: u64, wanted: Entry, except: Option<Slot>) -> (u64, Option<Blocker>) {
    let mut classes = others(seen, except);
    let (mut live, mut other) = (seen - classes, None);
    while classes != 0 {
        let class = classes.trailing_zeros();
        classes &= classes - 1;
        for slot in (class..DOMAIN.end()).step_by(CLASSES as usize).filter_map(|slot| u16::try_from(slot).ok().map(Slot)) {
            for found in DOMAIN.thread(slot).scopes.reservations(slot).filter(|found| cell_of(found.entry) == cell_of(wanted)) {
                live |= 1 << class;
                other = other.or((Some(slot) != except && found.entry.covers(wanted)).then_some(found));
            }
        }
    }
    (live, other)
}
