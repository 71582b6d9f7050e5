//! Who may hold the objects of one key. Ownership as in Octet (Bond et al., "Octet: Capturing and Controlling Cross-Thread
//! Dependences Efficiently"): a permit outlasts a hold, so using an object again does not write it.
//!
//! | bits | name | meaning |
//! |---|---|---|
//! | 0-13 | owner | 0: never used. A slot plus one: that thread, in any mode. All ones: every thread, shared |
//! | 14 | `CLOSED` | no new hold begins; the owner may still have old ones |
//! | 15-31 | closer | if `CLOSED`, the slot of the thread that closed it |

use crate::protocol::domain::MAX_THREADS;
use crate::protocol::entry::Entry;
use crate::protocol::hold::Slot;

/// The value of a permit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Permit(pub u32);

const OWNER: u32 = (1 << 14) - 1;
const READERS: u32 = OWNER;
const CLOSED: u32 = 1 << 14;
const CLOSER: u32 = 1 << 15;
const _: () = assert!(MAX_THREADS < READERS as usize);

impl Permit {
    /// Never used.
    pub const UNUSED: Self = Self(0);

    /// Open for this thread alone.
    #[inline(always)]
    #[must_use]
    pub fn of(slot: Slot) -> Self {
        Self(u32::from(slot.0) + 1)
    }

    /// Whether this thread may begin this hold.
    #[inline(always)]
    #[must_use]
    pub fn admits(self, slot: Slot, wanted: Entry) -> bool {
        self == Self::of(slot) || self.0 == READERS && wanted.is_shared()
    }

    /// The only thread that may have holds. `None`: any thread may have shared ones.
    #[must_use]
    pub fn owner(self) -> Option<Slot> {
        u16::try_from(self.0 & OWNER).ok().filter(|&owner| u32::from(owner) != READERS)?.checked_sub(1).map(Slot)
    }

    /// The thread that closed it.
    #[must_use]
    pub fn closer(self) -> Option<Slot> {
        u16::try_from(self.0 / CLOSER).ok().filter(|_| self.0 & CLOSED != 0).map(Slot)
    }

    /// Closed by this thread.
    #[must_use]
    pub fn closed(self, by: Slot) -> Self {
        Self(self.0 & OWNER | CLOSED | (u32::from(by.0) * CLOSER))
    }

    /// Open again, for this hold. An owner that reads stays the owner: it may have an exclusive hold too.
    #[must_use]
    pub fn opened(self, slot: Slot, wanted: Entry) -> Self {
        if wanted.is_shared() && self.owner() != Some(slot) { Self(READERS) } else { Self::of(slot) }
    }
}
