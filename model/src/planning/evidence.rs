//! Why a lock exists. The plan stores that for each lock, and `inference` has the one table that gives the lock's class from it.

use core::fmt;

use serde::{Deserialize, Serialize};

/// The strongest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Evidence {
    /// `[[require]]` or `[[correlate]]` names the code.
    Rule,
    /// A failing schedule, a forced interleaving, or the statistics of failing runs.
    Failure,
    /// A hardened program has logged that two threads met at this lock, while it was a precaution.
    Collision,
    /// Calls that are meant to overlap fail when they do, or a load or a race report shows the same.
    Witness,
    /// A break of the locking discipline, with a failure or a harmful race at its accesses.
    ConfirmedBreak,
    /// A harmful race that an atomic instruction or the program's own mutex removes.
    CheapRace,
    /// It follows a repair in one chain, lies in the function that takes its mutex, or its lock covers it anyway.
    PartOfRepair,
    /// Overlapped calls fail or have a harmful race, and it is a guess that threads make them at once.
    Overlap,
    /// The same in an initialization on first use.
    FirstUse,
    /// A break of the locking discipline alone.
    Break,
    /// Its interleaving changes a result that no test rejects.
    OtherResult,
    /// A harmful race that needs an injected lock, with its chain.
    HarmfulRace,
    /// A thread uses an object after it has published it to another.
    Publication,
    /// Any other data race.
    Race,
    /// A library keeps state in a global or in the C library, and has no mutex for it.
    StaticState,
    /// A pair that another thread could have interleaved.
    Pair,
}

impl Evidence {
    /// Whether it is a race or a break of the program's locking. Threads that meet at such a precaution pin it.
    #[must_use]
    pub const fn is_known_fault(self) -> bool {
        !matches!(self, Self::OtherResult | Self::Pair)
    }

    /// Whether it comes from calls that only atomfix has overlapped. Such a precaution is a *guard*.
    #[must_use]
    pub const fn is_of_guard(self) -> bool {
        matches!(self, Self::Overlap | Self::FirstUse)
    }
}

impl fmt::Display for Evidence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Rule => "a rule in atomfix.toml",
            Self::Failure => "a test fails when it is interleaved",
            Self::Collision => "two threads met here in a hardened build",
            Self::Witness => "a load, a report or two overlapped calls show a bug",
            Self::ConfirmedBreak => "it omits the data's usual mutex, and fails or races",
            Self::CheapRace => "a race that can lose an update, and is cheap to remove",
            Self::PartOfRepair => "it belongs to the same operation",
            Self::Overlap => "two calls go wrong if threads make them at the same time",
            Self::FirstUse => "two first calls race in an initialization",
            Self::Break => "the program's own locking is inconsistent",
            Self::OtherResult => "a result differs, though no test fails",
            Self::HarmfulRace => "a race that can lose an update",
            Self::Publication => "it uses an object that it has handed to another thread",
            Self::Race => "a data race",
            Self::StaticState => "its calls rely on static data that other threads can change",
            Self::Pair => "another thread could come between two accesses",
        })
    }
}
