//! One hold of an object lock, or one reservation: 32 bits in the holder's record, which are also the futex that waiters park on.
//!
//! | bits | content | written by |
//! |---|---|---|
//! | 0-1 | 0 vacant, 1 shared, 2 reservation, 3 exclusive | the holder; a revoker clears the whole entry |
//! | 2-20 | key: a hash of the address | the holder |
//! | 21 | a waiter is overdue | that waiter |
//! | 22-31 | not 0: somebody waits. The number tells this hold from a later one with the same key | the first waiter |
//!
//! The holder uses plain stores, so a release can overwrite a mark that it did not see. Waiters therefore park with a time limit.

use crate::protocol::atomic::{AtomicU32, Ordering};
use crate::protocol::domain::Domain;
use crate::protocol::hold::{Bits, Index, Slot};
use crate::protocol::lock::Lock;

/// How many different keys there are.
pub const KEYS: usize = if cfg!(any(feature = "loom", miri)) { 2 } else { 1 << KEY_BITS };

const LINE_BITS: u32 = 6;
const KEY_BITS: u32 = 19;
const KIND: u32 = 0b11;
const SHARED: u32 = 1;
const RESERVATION: u32 = 2;
const EXCLUSIVE: u32 = 3;
const OVERDUE: u32 = 1 << 21;
const HOLD: u32 = OVERDUE - 1;
const STAMP_SHIFT: u32 = 22;

/// The value of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry(pub u32);

/// Another thread's entry that keeps a thread waiting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Blocker {
    /// The holder.
    pub slot: Slot,
    /// Which of its entries.
    pub index: Index,
    /// The value that was seen.
    pub entry: Entry,
}

impl Entry {
    /// A hold of the 64-byte line at `address`: shared for R, else exclusive.
    #[inline(always)]
    #[must_use]
    pub fn object(address: usize, mode: Bits) -> Self {
        Self::new(address >> LINE_BITS, SHARED | u32::from(mode.0 & 0b10 != 0) << 1)
    }

    /// A reservation of the mutex at `address`.
    #[inline(always)]
    #[must_use]
    pub fn reservation(address: usize) -> Self {
        Self::new(address >> 3, RESERVATION)
    }

    /// Neighbors get neighboring keys. The high bits add an offset, since per-thread heaps lie at multiples of a large power of two.
    #[inline(always)]
    #[expect(clippy::cast_possible_truncation, reason = "a key has 19 bits")]
    fn new(unit: usize, kind: u32) -> Self {
        /// Half of `KEYS` over the golden ratio: glibc's heaps are two table lengths apart.
        const SPREAD: usize = 162_013;
        let key = unit.wrapping_add((unit >> KEY_BITS).wrapping_mul(SPREAD)) % KEYS;
        Self((key as u32) << 2 | kind)
    }

    /// Its key, below `KEYS`.
    #[inline(always)]
    #[must_use]
    pub fn key(self) -> usize {
        (self.0 >> 2) as usize % KEYS
    }

    /// Whether it is a shared hold of an object.
    #[inline(always)]
    #[must_use]
    pub fn is_shared(self) -> bool {
        self.0 & KIND == SHARED
    }

    /// Whether it is a reservation.
    #[must_use]
    pub fn is_reservation(self) -> bool {
        self.0 & KIND == RESERVATION
    }

    /// Whether a thread with this entry already has `wanted`.
    #[inline(always)]
    #[must_use]
    pub fn covers(self, wanted: Self) -> bool {
        let ignored = if wanted.is_shared() { SHARED ^ EXCLUSIVE } else { 0 };
        self.0 & HOLD & !ignored == wanted.0
    }

    /// The weakest entry of another thread that conflicts with this one.
    #[inline(always)]
    #[must_use]
    pub fn rival(self) -> Self {
        if self.0 & KIND == RESERVATION { self } else { Self(self.0 ^ SHARED ^ EXCLUSIVE) }
    }

    /// Whether a thread waits for it.
    #[inline(always)]
    #[must_use]
    pub fn is_awaited(self) -> bool {
        self.0 > HOLD
    }

    /// Whether a thread has waited for long.
    #[must_use]
    pub fn is_overdue(self) -> bool {
        self.0 & OVERDUE != 0
    }

    /// With a waiter's mark, made from any number.
    #[must_use]
    pub fn awaited(self, number: u32) -> Self {
        Self(self.0 & HOLD | (number % (u32::MAX >> STAMP_SHIFT) + 1) << STAMP_SHIFT)
    }

    /// With an overdue waiter's mark.
    #[must_use]
    pub fn overdue(self) -> Self {
        Self(self.0 | OVERDUE)
    }
}

impl Blocker {
    /// Where the entry is.
    #[must_use]
    #[inline(never)]
    pub fn cell(self, domain: &Domain) -> &'static AtomicU32 {
        domain.thread(self.slot).scopes.cell(self.index)
    }

    /// Its lock, and the label of that lock's outermost scope.
    #[must_use]
    pub fn origin(self, domain: &Domain) -> (&'static Lock, Option<u32>) {
        let scopes = &domain.thread(self.slot).scopes;
        let lock = scopes.lock_of(self.index);
        (lock, scopes.label(lock))
    }

    /// The same hold as it is now. `None`: it has ended, or got its first waiter.
    #[must_use]
    #[inline(never)]
    pub fn current(self, domain: &Domain) -> Option<Self> {
        let entry = Entry(self.cell(domain).load(Ordering::Acquire));
        (entry.overdue() == self.entry.overdue()).then_some(Self { entry, ..self })
    }

    /// Replaces the entry if it is unchanged.
    #[must_use]
    #[inline(never)]
    pub fn replace(self, domain: &Domain, entry: Entry) -> Option<Self> {
        self.cell(domain).compare_exchange(self.entry.0, entry.0, Ordering::SeqCst, Ordering::Relaxed).ok()?;
        Some(Self { entry, ..self })
    }

    /// As one word, never 0.
    #[must_use]
    pub fn pack(self) -> u64 {
        u64::from(self.slot.0) << 48 | u64::from(self.index.0) << 32 | u64::from(self.entry.0)
    }

    /// The reverse of `pack`.
    #[must_use]
    pub fn unpack(word: u64) -> Option<Self> {
        let (slot, index) = (Slot((word >> 48) as u16), Index((word >> 32) as u32 & 0xffff));
        (word != 0).then_some(Self { slot, index, entry: Entry((word & 0xffff_ffff) as u32) })
    }
}
