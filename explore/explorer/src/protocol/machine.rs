//! The machine that a search simulates. All commands start from [`Machine::default`], so a schedule means the same in each.
//!
//! Setups, schedules and checkpoints store it in their 64 configuration bits (`habits`). Values without [`CURRENT`] come from older
//! releases, and keep their old meaning.
//!
//! | bits | content |
//! |---|---|
//! | 5, 6, 15 | the [`Pace`] |
//! | 11, 29, 31 | always set: `LATE_WAKE_UPS`, `LINUX_SIGNALS` and `CURRENT` |
//! | 42 to 63 | the [`MaxStall`] in milliseconds; 0 for the default, and all ones for none |

use core::fmt;
use core::time::Duration;

use super::page::{BUSY, IDLE, LATE_WAKE_UPS, LINUX_SIGNALS, STALLING, TIMELY};
use crate::analysis::expectations::PATIENCE_MS;

/// Stalls have a limit, time never runs out for a thread that gets on, and async tasks stall too.
pub const CURRENT: u64 = 1 << 31;

const STALL_SHIFT: u32 = 42;
/// The bits of the [`MaxStall`].
pub const STALL_BITS: u64 = u64::MAX << STALL_SHIFT;

/// When sleeps and timeouts end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Pace {
    /// At any step.
    #[default]
    Free,
    /// On time, but a thread that polls a clock waits for them.
    Timely,
    /// On time.
    Idle,
    /// On time, but for stalls of less than 10 ms in all.
    Busy,
    /// On time while the initial thread has one, and otherwise at any step.
    Stalling,
}

impl Pace {
    /// That of a setup, a schedule or a result.
    #[must_use]
    pub fn of(habits: u64) -> Self {
        [Self::Timely, Self::Idle, Self::Busy, Self::Stalling].into_iter().find(|pace| pace.bits() == habits & BUSY).unwrap_or_default()
    }

    /// The habits with this pace in the place of theirs.
    #[must_use]
    pub(crate) fn applied_to(self, habits: u64) -> u64 {
        habits & !BUSY | self.bits()
    }

    fn bits(self) -> u64 {
        match self {
            Self::Free => 0,
            Self::Timely => TIMELY,
            Self::Idle => IDLE,
            Self::Busy => BUSY,
            Self::Stalling => STALLING,
        }
    }
}

/// For how long a thread that could run may be stalled, so that another's timer ends first. The default is 10 s, from which on
/// a late wake-up counts as lost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MaxStall(u64);

impl MaxStall {
    /// No limit.
    pub const NONE: Self = Self(STALL_BITS >> STALL_SHIFT);
    const DEFAULT: Duration = Duration::from_millis(PATIENCE_MS);

    /// `None` unless the time is from 10 ms, which any machine takes, to an hour.
    #[must_use]
    pub fn new(time: Duration) -> Option<Self> {
        let milliseconds = u64::try_from(time.as_millis()).ok().filter(|milliseconds| (10..=3_600_000).contains(milliseconds))?;
        Some(Self(if time == Self::DEFAULT { 0 } else { milliseconds }))
    }

    /// `None` if there is no limit.
    #[must_use]
    pub fn time(self) -> Option<Duration> {
        (self != Self::NONE).then(|| if self.0 == 0 { Self::DEFAULT } else { Duration::from_millis(self.0) })
    }
}

/// As `--max-stall` takes it.
impl fmt::Display for MaxStall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.time() {
            Some(time) => time.as_secs_f64().fmt(f),
            None => f.write_str("none"),
        }
    }
}

/// What searches may differ in. Signals and wake-ups are the same on all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Machine {
    /// When timers end.
    pub pace: Pace,
    /// How early they may end.
    pub max_stall: MaxStall,
}

impl Machine {
    /// `None` for the habits of an older release.
    #[must_use]
    pub fn of(habits: u64) -> Option<Self> {
        (habits & CURRENT != 0).then(|| Self { pace: Pace::of(habits), max_stall: MaxStall(habits >> STALL_SHIFT) })
    }

    /// Its stored form.
    #[must_use]
    pub fn habits(self) -> u64 {
        self.pace.applied_to(CURRENT | LATE_WAKE_UPS | LINUX_SIGNALS | self.max_stall.0 << STALL_SHIFT)
    }
}

impl From<MaxStall> for Machine {
    fn from(max_stall: MaxStall) -> Self {
        Self { max_stall, ..Self::default() }
    }
}

impl From<Pace> for Machine {
    fn from(pace: Pace) -> Self {
        Self { pace, ..Self::default() }
    }
}

#[cfg(test)]
mod tests {
    use model::ids::ThreadId;

    use super::super::page::{C11, NEARBY, waking, woken};
    use super::*;

    #[test]
    fn a_machine_reads_back_among_other_habits() {
        let limits = [10, 10_000, 3_600_000].map(|milliseconds| MaxStall::new(Duration::from_millis(milliseconds)).unwrap());
        for pace in [Pace::Free, Pace::Timely, Pace::Idle, Pace::Busy, Pace::Stalling] {
            for max_stall in limits.into_iter().chain([MaxStall::NONE]) {
                let machine = Machine { pace, max_stall };
                let habits = machine.habits() | C11 | NEARBY | waking(ThreadId(255));
                assert_eq!((Machine::of(habits), woken(habits), woken(machine.habits())), (Some(machine), Some(ThreadId(255)), None));
            }
        }
        assert_eq!((limits[1], Machine::of(BUSY | LATE_WAKE_UPS)), (MaxStall::default(), None));
    }
}
