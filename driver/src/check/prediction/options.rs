//! What a caller may choose about prediction.

use std::path::PathBuf;
use std::time::Duration;

use explorer::parts::campaign::Shard;

/// A strategy that works from traces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// Plans a schedule for each atomicity violation on one variable.
    Penelope,
    /// Pauses threads of a random schedule for each violation of an atomic set.
    AssetFuzzer,
    /// The same for each data race.
    RaceFuzzer,
    /// Pauses threads that take a lock twice within a critical section.
    AtomFuzzer,
    /// Only counts the violations that random schedules show.
    Passive,
    /// Explores by maximal causality, with z3.
    Causal,
    /// What the portfolio does when executions are long: the first three together, and repeated checks.
    Mixed,
}

impl Method {
    /// All of them.
    pub const ALL: [Self; 7] =
        [Self::Mixed, Self::Penelope, Self::AssetFuzzer, Self::RaceFuzzer, Self::AtomFuzzer, Self::Passive, Self::Causal];

    /// Its name on the command line and in reports.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Penelope => "penelope",
            Self::AssetFuzzer => "assetfuzzer",
            Self::RaceFuzzer => "racefuzzer",
            Self::AtomFuzzer => "atomfuzzer",
            Self::Passive => "passive",
            Self::Causal => "mcr",
            Self::Mixed => "predict",
        }
    }

    /// Whether it makes a list of candidates from each observed execution.
    #[must_use]
    pub fn has_candidates(self) -> bool {
        matches!(self, Self::Mixed | Self::Penelope | Self::AssetFuzzer | Self::RaceFuzzer)
    }
}

/// What is expected to be atomic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Units {
    /// Each activation of a function.
    #[default]
    Functions,
    /// The pairs that were atomic in the profile.
    Profile,
}

/// How to predict.
#[derive(Clone, Debug)]
pub struct Prediction {
    /// The strategy.
    pub method: Method,
    /// The units of work.
    pub units: Units,
    /// A saved trace to predict from, in place of new observations.
    pub trace: Option<PathBuf>,
    /// Where to save the first observed trace.
    pub save_trace: Option<PathBuf>,
    /// The time limit of one query to the solver.
    pub solver_timeout: Duration,
}

impl From<Method> for Prediction {
    fn from(method: Method) -> Self {
        Self { method, units: Units::default(), trace: None, save_trace: None, solver_timeout: Duration::from_secs(10) }
    }
}

/// Which predictions this process tries, and how many at a time.
#[derive(Clone, Copy)]
pub(crate) struct Division {
    pub(crate) shard: Shard,
    pub(crate) workers: usize,
}
