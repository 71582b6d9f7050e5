//! Typed access to *habits*, the 64 bits of flags that configure a run: the [`Machine`] and its [`Feature`]s, what earlier runs have
//! [`Learned`] about the program, and [`Request`]s.
//!
//! Setups, results and schedules store them as an integer. `page` has the meaning of each bit.

use super::machine::{Machine, MaxStall, Pace, STALL_BITS};
use super::page;

/// A set of habits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Habits(u64);

/// What decides the steps of a machine besides its timers. A schedule replays only with the features that it was found with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u64)]
pub enum Feature {
    C11 = page::C11,
    EveryStore = page::EVERY_STORE,
    ReusesThreads = page::REUSES_THREADS,
    Tasks = page::TASKS,
    Coarse = page::COARSE,
    VirtualFileTimes = page::VIRTUAL_FILE_TIMES,
}

/// What one run is asked for. It is not reported back, so no schedule stores it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u64)]
pub enum Request {
    UntilWeak = page::UNTIL_WEAK,
    ListsRaces = page::LISTS_RACES,
    ListsTimers = page::LISTS_TIMERS,
    ListsTasks = page::LISTS_TASKS,
    StopsAtOnce = page::STOPS_AT_ONCE,
    OnlyNamesRaces = page::ONLY_NAMES_RACES,
    Warns = page::WARNS,
    Lingers = page::LINGERS,
    ShowsOutput = page::SHOWS_OUTPUT,
    Nearby = page::NEARBY,
}

/// What runs have started over for. It holds for every run of the program.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Learned(u64);

impl Learned {
    /// Adds what a run with these habits has learned.
    pub fn add(&mut self, habits: Habits) {
        self.0 |= habits.0 & page::LEARNED;
    }
}

impl Habits {
    /// Only a sample of the accesses and lock calls are steps. It is coarse, and has a bit that means nothing else outside the C11 model.
    pub const SAMPLED_STEPS: Self = Self(page::COARSE | page::EVERY_STORE);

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

    /// The request that this thread's wait ends spuriously at the first deadlock.
    #[must_use]
    pub const fn waking(thread: model::ids::ThreadId) -> Self {
        Self(page::waking(thread))
    }

    #[must_use]
    pub fn has(self, part: impl Into<Self>) -> bool {
        self.with(part) == self
    }

    #[must_use]
    pub fn with(self, part: impl Into<Self>) -> Self {
        Self(self.0 | part.into().0)
    }

    #[must_use]
    pub fn without(self, part: impl Into<Self>) -> Self {
        Self(self.0 & !part.into().0)
    }

    #[must_use]
    pub fn pace(self) -> Pace {
        Pace::of(self.0)
    }

    /// The same at another pace.
    #[must_use]
    pub fn at(self, pace: Pace) -> Self {
        Self(pace.applied_to(self.0))
    }

    /// `None` for those of an older release.
    #[must_use]
    pub fn max_stall(self) -> Option<MaxStall> {
        Machine::of(self.0).map(|machine| machine.max_stall)
    }

    /// The same on the current machine, with this limit.
    #[must_use]
    pub fn stalling_for(self, max_stall: MaxStall) -> Self {
        Self(self.0 & !STALL_BITS).with(Machine::from(max_stall))
    }
}

impl From<Machine> for Habits {
    fn from(machine: Machine) -> Self {
        Self(machine.habits())
    }
}

impl From<Feature> for Habits {
    fn from(feature: Feature) -> Self {
        Self(feature as u64)
    }
}

impl From<Request> for Habits {
    fn from(request: Request) -> Self {
        Self(request as u64)
    }
}

impl From<Learned> for Habits {
    fn from(learned: Learned) -> Self {
        Self(learned.0)
    }
}

/// No part at all for `None`.
impl<T: Into<Self>> From<Option<T>> for Habits {
    fn from(part: Option<T>) -> Self {
        part.map_or(Self(0), Into::into)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_changes_without_the_others() {
        let habits = Habits::from(Machine { pace: Pace::Busy, max_stall: MaxStall::NONE }).with(Feature::C11).with(Request::Nearby);
        let changed = habits.at(Pace::Idle).stalling_for(MaxStall::default()).without(Request::Nearby);
        assert_eq!(changed.word(), Machine::from(Pace::Idle).habits() | page::C11);
        let mut learned = Learned::default();
        learned.add(habits.with(Habits::stored(1)));
        assert_eq!(Habits::from(learned).word(), 1);
    }
}
