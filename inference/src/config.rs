//! What a user may choose about inference.

use std::fmt;
use std::str::FromStr;

/// What a user may choose.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// Pairs that were seen less often are refused.
    pub support: u64,
    /// Pairs that are less sure than this, in per cent, are refused.
    pub confidence: u64,
    /// What to keep of pairs that write nothing before their second end.
    pub reads: Reads,
    /// A lock that would need more extra acquisitions than this to be free of deadlock loses its longest pairs instead.
    pub hoists: usize,
    /// What the lock of one variable may cost.
    pub budget: Budget,
    /// When variables count as correlated.
    pub correlation: Thresholds,
    /// What placing may save.
    pub optimizations: Optimizations,
}

/// What to keep of an EXCLUSIVE pair over which the variable is only read, up to its second end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reads {
    /// What was seen: no remote access at all between the ends.
    AsSeen,
    /// No remote write. A remote read that comes before anything is written changes nothing that either thread can observe, and readers
    /// that need not exclude each other are much cheaper.
    Shared,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            support: 1,
            confidence: 0,
            reads: Reads::Shared,
            hoists: 64,
            budget: Budget::default(),
            correlation: Thresholds::default(),
            optimizations: Optimizations::default(),
        }
    }
}

/// Bounds on the operations of one variable's lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    /// At most this share of all recorded accesses.
    pub per_mille: u64,
    /// Up to so many a run are always affordable: short runs tell little about shares.
    pub free: u64,
}

impl Default for Budget {
    fn default() -> Self {
        Self { per_mille: 20, free: 10_000 }
    }
}

/// When variables count as correlated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Thresholds {
    /// They must have been accessed together so often.
    pub support: u64,
    /// Of the accesses to each, so many in a hundred must be near one to the other.
    pub confidence: u64,
    /// Variables that one set may have.
    pub members: usize,
}

impl Default for Thresholds {
    fn default() -> Self {
        Self { support: 3, confidence: 60, members: 8 }
    }
}

/// One of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Optimization {
    /// Leaves out releases of holds that cannot be there.
    Releases,
    /// Leaves out acquisitions where the lock is certainly held strongly enough.
    Acquisitions,
    /// Moves acquisitions and releases out of loops. Needs `Acquisitions`, which leaves out those within.
    Loops,
    /// Holds a lock on from one region to the next that follows at once. Needs `Acquisitions`, which leaves out the one in between.
    Sequences,
}

impl Optimization {
    /// All, in the order in which reports name them.
    pub const ALL: [Self; 4] = [Self::Releases, Self::Acquisitions, Self::Loops, Self::Sequences];

    /// Its name on the command line.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Releases => "releases",
            Self::Acquisitions => "acquisitions",
            Self::Loops => "loops",
            Self::Sequences => "sequences",
        }
    }
}

impl fmt::Display for Optimization {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Optimization {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let unknown = || format!("'{text}' is none of {}", Self::ALL.map(Self::name).join(", "));
        Self::ALL.into_iter().find(|one| one.name() == text).ok_or_else(unknown)
    }
}

/// Which are on: by default, all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Optimizations {
    /// By place in `Optimization::ALL`.
    off: [bool; 4],
}

impl Optimizations {
    /// The same without some.
    #[must_use]
    pub fn without(mut self, some: impl IntoIterator<Item = Optimization>) -> Self {
        for one in some {
            self.off[one as usize] = true;
        }
        self
    }

    /// Whether one is to be made.
    #[must_use]
    pub fn has(self, one: Optimization) -> bool {
        let needs = match one {
            Optimization::Loops | Optimization::Sequences => !self.off[Optimization::Acquisitions as usize],
            Optimization::Releases | Optimization::Acquisitions => true,
        };
        needs && !self.off[one as usize]
    }
}

#[cfg(test)]
mod tests;
