//! What a survey finds.

use serde::Serialize;

/// How far the tests have taken a place.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum State {
    /// No schedule ran it.
    Never,
    /// It ran, but never beside a conflicting access.
    Alone,
    /// It ran beside a conflicting access of another thread.
    Concurrent,
}

/// The state of a place by its function's symbol, its file, and its line and column. `None` if the runs cannot tell.
pub type Runs<'r> = &'r dyn Fn(&str, &str, [u32; 2]) -> Option<State>;

/// What coverage counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum PointKind {
    /// The start of a critical section.
    Section,
    /// An atomic operation.
    Atomic,
    /// A write to shared data.
    Write,
}

/// One of those in a file. The instances of a template or an inline function count once, with their best state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Point {
    /// Counted from 1.
    pub line: u32,
    /// Counted from 1; 0 if unknown.
    pub column: u32,
    /// What it is.
    pub kind: PointKind,
    /// How it ran.
    pub state: State,
}

/// Why code is suspect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum SuspectKind {
    /// A mutex is released and taken again, for nothing or between a check and its use.
    SplitSection,
    /// An atomic is loaded and then stored.
    SplitAtomic,
    /// An access lacks the mutex that other accesses to its data hold.
    UnguardedAccess,
    /// What a waiter tests is changed and notified without the waiter's mutex.
    UnguardedNotification,
}

/// Some lines of a function, and how a client gets there.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Place {
    /// With its scopes, and without template arguments.
    pub function: String,
    /// Its file.
    pub file: String,
    /// Sorted, and never empty.
    pub lines: Vec<u32>,
    /// The nearest public functions that reach it. Callbacks and the functions of threads follow them.
    pub calls: Vec<String>,
    /// The function and all that reach it, the nearest first.
    #[serde(skip)]
    pub callers: Vec<String>,
}

/// Code that deserves a concurrent test. It is a lead, and need not be wrong.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Suspect {
    /// Its pattern.
    pub kind: SuspectKind,
    /// The same in words, with the data and the mutex.
    pub message: String,
    /// Between 0 and 1. It only orders suspects.
    pub score: f64,
    /// Fields and globals.
    pub data: Vec<String>,
    /// The types that have the data and the mutex.
    #[serde(skip)]
    pub records: Vec<String>,
    /// The mutex that is released or missing, if it has a name.
    pub mutex: Option<String>,
    /// Where it is.
    #[serde(flatten)]
    pub place: Place,
    /// What a second thread should run. That may be the same code.
    pub conflict: Place,
    /// How it ran, if that is known.
    pub state: Option<State>,
}

impl State {
    /// In words.
    #[must_use]
    pub fn told(self) -> &'static str {
        match self {
            Self::Never => "never ran",
            Self::Alone => "ran only alone",
            Self::Concurrent => "ran concurrently",
        }
    }
}
