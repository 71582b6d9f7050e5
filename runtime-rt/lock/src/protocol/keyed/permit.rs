//! Who may hold the objects of one key. Ownership as in Octet (Bond et al., "Octet: Capturing and Controlling Cross-Thread
//! Dependences Efficiently"): a permit outlasts a hold, so using an object again does not write it.
//!
//! | bits | name | meaning |
//! |---|---|---|
//! | 0-13 | owner | 0: never used. A slot plus one: that thread, in any mode. All ones: every thread, shared |
//! | 14 | `BIASED` | holders may leave out their fence, so closing the permit takes a process-wide barrier |
//! | 15 | `CLOSED` | no new hold begins; the owner may still have old ones |
//! | 16-17 | losses | how often it lost `BIASED`, up to 3 |
//! | 18-31 | extra | if `CLOSED`, the slot of the thread that closed it; else the sampled uses since the owner changed |

use crate::protocol::domain::MAX_THREADS;
use crate::protocol::entry::Entry;
use crate::protocol::hold::Slot;

/// The value of a permit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Permit(pub u32);

const OWNER: u32 = (1 << 14) - 1;
const READERS: u32 = OWNER;
const BIASED: u32 = 1 << 14;
const CLOSED: u32 = 1 << 15;
const LOSS: u32 = 1 << 16;
const LOSSES: u32 = 3 * LOSS;
const EXTRA: u32 = 1 << 18;
/// The sampled uses after which a permit is biased again, by its losses.
const SAMPLES: [u32; 4] = [1, 1, 16, 256];
const _: () = assert!(MAX_THREADS < READERS as usize);

impl Permit {
    /// Never used.
    pub const UNUSED: Self = Self(0);

    /// What the first user makes of it.
    #[must_use]
    pub fn first(slot: Slot) -> Self {
        Self(owner(slot) | BIASED)
    }

    /// Whether this thread may begin this hold after a fence.
    #[inline(always)]
    #[must_use]
    pub fn admits(self, slot: Slot, wanted: Entry) -> bool {
        Self(self.0 | BIASED).favors(slot, wanted)
    }

    /// Whether it may without a fence.
    #[inline(always)]
    #[must_use]
    pub fn favors(self, slot: Slot, wanted: Entry) -> bool {
        let low = self.0 % LOSS;
        low == owner(slot) + BIASED || low == READERS | BIASED && wanted.is_shared()
    }

    /// Whether holders may have left out their fence.
    #[must_use]
    pub fn is_biased(self) -> bool {
        self.0 & BIASED != 0
    }

    /// The only thread that may have holds. `None`: any thread may have shared ones.
    #[must_use]
    pub fn owner(self) -> Option<Slot> {
        u16::try_from(self.0 & OWNER).ok().filter(|&owner| u32::from(owner) != READERS)?.checked_sub(1).map(Slot)
    }

    /// The thread that closed it.
    #[must_use]
    pub fn closer(self) -> Option<Slot> {
        u16::try_from(self.0 / EXTRA).ok().filter(|_| self.0 & CLOSED != 0).map(Slot)
    }

    /// Closed by this thread.
    #[must_use]
    pub fn closed(self, by: Slot) -> Self {
        Self((self.0 % EXTRA) | CLOSED | (u32::from(by.0) * EXTRA))
    }

    /// After the barrier that ends its bias.
    #[must_use]
    pub fn unbiased(self) -> Self {
        Self((self.0 & !BIASED) + if self.0 & LOSSES == LOSSES { 0 } else { LOSS })
    }

    /// Open again, for this hold. An owner that reads stays the owner: it may have an exclusive hold too.
    #[must_use]
    pub fn opened(self, slot: Slot, wanted: Entry) -> Self {
        Self(self.0 & LOSSES | if wanted.is_shared() && self.owner() != Some(slot) { READERS } else { owner(slot) })
    }

    /// An open permit after one more sampled use.
    #[must_use]
    pub fn sampled(self) -> Self {
        let enough = self.0 / EXTRA + 1 >= SAMPLES[((self.0 & LOSSES) / LOSS) as usize];
        Self(if enough { self.0 | BIASED } else { self.0 + EXTRA })
    }
}

#[inline(always)]
fn owner(slot: Slot) -> u32 {
    u32::from(slot.0) + 1
}
