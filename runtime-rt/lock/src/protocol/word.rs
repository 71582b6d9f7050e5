//! The state word of an injected lock: who holds its exclusive part, and what its users must watch for.
//!
//! The exclusive part (U or X) lives in the word. Read holds do not: a reader publishes an entry in its own thread record
//! and then looks at the word; a writer claims the word and then looks at all entries. With a full fence in between on both
//! sides, one of the two sees the other.
//!
//! | bits | name | meaning |
//! |---|---|---|
//! | 0-1 | kind | 0 nobody, 2 U, 3 X (as `Mode`) |
//! | 2 | `UPGRADING` | the U holder waits for readers to leave; no new reader enters |
//! | 3 | `WAITERS` | a thread may be parked: who makes room must look for it |
//! | 4 | `FAIR` | a parked thread waited long: threads that hold nothing queue behind it |
//! | 5 | `READERS` | a reader may have published since a writer last found none |
//! | 8 | `OFF` | switched off: hooks do nothing |
//! | 9 | `RESUMES` | holds are taken again after a condition wait |
//! | 10 | `PRECAUTION` | it gives way to repairs: in a cycle, and when a thread has no room for more holds |
//! | 11 | `STEPS_BACK` | hooks skip some of its acquisitions (`budget::stalls`) |
//! | 16-31 | owner | slot of the thread that owns kind, plus one |
//! | 32-63 | ticket | of the owner's hold |
//!
//! May a thread that holds none of this lock enter, given the word?
//!
//! | word | R | U | X |
//! |---|---|---|---|
//! | kind 0 | yes | yes | yes, once no reader's entry is left |
//! | kind U | yes | no | no |
//! | kind U, `UPGRADING` | no | no | no |
//! | kind X | no | no | no |
//! | `OFF` | every operation succeeds and leaves no trace | | |
//!
//! Transitions: `0→U`, `0→X` (acquire), `U→U+UPGRADING→X` (upgrade), `X→U` (a nested X region ends), `U→0`, `X→0`
//! (release, degrade, revocation). Flags are set and cleared independently of kind.

use crate::protocol::hold::{Slot, Ticket};

/// A value of the state word.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Word(pub u64);

/// The mode bits: nobody, U or X.
const KIND: u64 = 0b11;
const KIND_U: u64 = 2;
const KIND_X: u64 = 3;
/// See the module's table.
pub const UPGRADING: u64 = 1 << 2;
/// See the module's table.
pub const WAITERS: u64 = 1 << 3;
/// See the module's table.
pub const FAIR: u64 = 1 << 4;
/// See the module's table.
pub const READERS: u64 = 1 << 5;
/// See the module's table.
pub const OFF: u64 = 1 << 8;
/// See the module's table.
pub const RESUMES: u64 = 1 << 9;
/// See the module's table.
pub const PRECAUTION: u64 = 1 << 10;
/// See the module's table.
pub(crate) const STEPS_BACK: u64 = 1 << 11;
const OWNER_SHIFT: u32 = 16;
const TICKET_SHIFT: u32 = 32;
/// Everything that says who owns the lock.
const OWNERSHIP: u64 = KIND | UPGRADING | (0xffff << OWNER_SHIFT) | (0xffff_ffff << TICKET_SHIFT);

/// The exclusive part of a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exclusive {
    /// Update.
    U,
    /// Exclusive.
    X,
}

impl Word {
    /// Whether any of these flags is set.
    #[inline(always)]
    #[must_use]
    pub const fn has(self, flags: u64) -> bool {
        self.0 & flags != 0
    }

    /// The word with nobody's ownership in it; flags stay.
    #[inline(always)]
    #[must_use]
    pub const fn freed(self) -> Self {
        Self(self.0 & !OWNERSHIP)
    }

    /// The word owned by this thread's hold; flags stay.
    #[inline(always)]
    #[must_use]
    pub const fn owned(self, exclusive: Exclusive, slot: Slot, ticket: Ticket) -> Self {
        let kind = match exclusive {
            Exclusive::U => KIND_U,
            Exclusive::X => KIND_X,
        };
        Self(self.freed().0 | kind | owner_bits(slot) | ((ticket.0 as u64) << TICKET_SHIFT))
    }

    /// Whether it is open, nobody waits for long, and no reader may be inside.
    #[inline(always)]
    #[must_use]
    pub const fn is_plain(self) -> bool {
        self.0 & (KIND | FAIR | READERS | OFF) == 0
    }

    /// Whether nobody can be writing under it who would have to be waited for.
    #[inline(always)]
    #[must_use]
    pub const fn is_open_to_glances(self) -> bool {
        self.0 & (KIND | UPGRADING) == 0
    }

    /// Whether nobody owns kind, and nobody waits.
    #[inline(always)]
    #[must_use]
    pub const fn is_unwatched(self) -> bool {
        self.0 & (WAITERS | (0xffff << OWNER_SHIFT)) == 0
    }

    /// The exclusive part, if anybody has it.
    #[inline(always)]
    #[must_use]
    pub const fn exclusive(self) -> Option<Exclusive> {
        match self.0 & KIND {
            KIND_U => Some(Exclusive::U),
            KIND_X => Some(Exclusive::X),
            _ => None,
        }
    }

    /// Whether nobody has the exclusive part and it is not switched off.
    #[inline(always)]
    #[must_use]
    pub const fn is_open(self) -> bool {
        self.0 & (KIND | OFF) == 0
    }

    /// Whether a reader that published its entry must withdraw it.
    #[inline(always)]
    #[must_use]
    pub const fn bars_readers(self) -> bool {
        self.0 & KIND == KIND_X || self.has(UPGRADING | OFF)
    }

    /// Whether a reader may publish its entry: none is barred, and nobody waits for long.
    #[inline(always)]
    #[must_use]
    pub const fn welcomes_readers(self) -> bool {
        !self.bars_readers() && !self.has(FAIR)
    }

    /// The thread that owns kind.
    #[inline(always)]
    #[must_use]
    pub fn owner(self) -> Option<Slot> {
        let number = u16::try_from((self.0 >> OWNER_SHIFT) & 0xffff).unwrap_or(0);
        number.checked_sub(1).map(Slot)
    }

    /// The ticket of the owner's hold.
    #[inline(always)]
    #[must_use]
    pub const fn ticket(self) -> Ticket {
        Ticket((self.0 >> TICKET_SHIFT) as u32)
    }

    /// Whether exactly this hold owns the exclusive part.
    #[inline(always)]
    #[must_use]
    pub const fn is_owned_by(self, slot: Slot, ticket: Ticket) -> bool {
        const MASK: u64 = (0xffff << OWNER_SHIFT) | (0xffff_ffff << TICKET_SHIFT);
        self.0 & MASK == owner_bits(slot) | ((ticket.0 as u64) << TICKET_SHIFT)
    }
}

#[inline(always)]
const fn owner_bits(slot: Slot) -> u64 {
    (slot.0 as u64 + 1) << OWNER_SHIFT
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ownership_reads_back_and_flags_survive_it() {
        let flags = Word(WAITERS | READERS | FAIR);
        for slot in [Slot(0), Slot(7), Slot(65_534)] {
            for exclusive in [Exclusive::U, Exclusive::X] {
                let word = flags.owned(exclusive, slot, Ticket(u32::MAX));
                assert_eq!((word.exclusive(), word.owner(), word.ticket()), (Some(exclusive), Some(slot), Ticket(u32::MAX)));
                assert!(word.is_owned_by(slot, Ticket(u32::MAX)) && !word.is_owned_by(slot, Ticket(1)));
                assert_eq!(word.freed().0, flags.0);
            }
        }
        assert_eq!(flags.owner(), None);
    }

    #[test]
    fn readers_pass_an_update_hold_until_it_upgrades() {
        let update = Word(0).owned(Exclusive::U, Slot(1), Ticket(1));
        assert!(!update.bars_readers() && Word(update.0 | UPGRADING).bars_readers());
        assert!(Word(0).owned(Exclusive::X, Slot(1), Ticket(1)).bars_readers());
    }
}
