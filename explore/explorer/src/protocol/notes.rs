//! Typed access to the flags that a run reports: the [`Note`]s that limit a result, and the [`Sign`]s that decide what is searched next.
//!
//! Results and checkpoints store them as an integer. `page` has the meaning of each bit.

use super::page::{self, HIDDEN, NOTES, Note, OUT_OF_SIGHT};

/// A set of notes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Notes(u64);

/// What a run has shown of the program, or of why it ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u64)]
pub enum Sign {
    AwaitsTimer = page::AWAITS_TIMER,
    BlockEvents = page::BLOCK_EVENTS,
    ClockReads = page::CLOCK_READS,
    EndedAtLong = page::ENDED_AT_LONG,
    EndedAtWeak = page::ENDED_AT_WEAK,
    Hung = page::HUNG,
    LacksSignal = page::LACKS_SIGNAL,
    LeavesThreads = page::LEAVES_THREADS,
    LockCycle = page::LOCK_CYCLE,
    OtherTasks = page::OTHER_TASKS,
    ReadsFileTimes = page::READS_FILE_TIMES,
    Skips = page::SKIPS,
    RealPeer = page::REAL_PEER,
    StillClock = page::STILL_CLOCK,
    TimeoutBesideChild = page::TIMEOUT_BESIDE_CHILD,
    Timers = page::TIMERS,
    WeakOrders = page::WEAK_ORDERS,
}

impl Notes {
    /// From their stored form.
    #[must_use]
    pub const fn stored(word: u64) -> Self {
        Self(word)
    }

    /// Their stored form.
    #[must_use]
    pub const fn word(self) -> u64 {
        self.0
    }

    #[must_use]
    pub fn has(self, member: impl Into<Self>) -> bool {
        self.with(member) == self
    }

    #[must_use]
    pub fn with(self, more: impl Into<Self>) -> Self {
        Self(self.0 | more.into().0)
    }

    /// What its [`Note`]s say to people.
    pub fn remarks(self) -> impl Iterator<Item = &'static str> {
        NOTES.iter().filter(move |(note, _)| self.has(*note)).map(|(_, text)| *text)
    }

    /// The same of its further reasons why a search is incomplete.
    pub fn blind_spots(self) -> impl Iterator<Item = &'static str> {
        HIDDEN.iter().filter(move |(bit, _)| self.has(Self(*bit))).map(|(_, text)| *text)
    }

    /// Whether the program may do what no schedule shows.
    #[must_use]
    pub fn hide_something(self) -> bool {
        self.has(Self(page::UNFOLLOWED)) || OUT_OF_SIGHT.iter().any(|note| self.has(*note))
    }
}

impl From<Note> for Notes {
    fn from(note: Note) -> Self {
        Self(note.bit())
    }
}

impl From<Sign> for Notes {
    fn from(sign: Sign) -> Self {
        Self(sign as u64)
    }
}
