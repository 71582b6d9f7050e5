//! The reasons for which a pair gets no lock.

use std::fmt;

use crate::policy::MOST_PLACES;

/// Why a candidate gets no lock.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Refusal {
    Waits,
    SpansIterations,
    SpansJob,
    Synchronizes,
    /// In how many passing runs.
    Excused(usize),
    /// It would be a precaution, and those may cost nothing.
    NoBudget,
    /// The predicted overhead of its precaution, in percent.
    OverBudget(f64),
    /// Its precaution and the others of its budget would be taken in too many places.
    TooLarge,
    /// Its precaution would be one lock for all objects of a type.
    NoObject,
    /// Its precaution must be taken before a mutex of the program everywhere, and that is over budget.
    HoistOverBudget,
    /// Lock operations in one run.
    OverVariableBudget(f64),
    Threshold(&'static str),
    Ignored,
    InDependency,
    /// It lacks a mutex that it cannot take, and is not worth an injected lock.
    MutexOutOfReach,
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Waits => f.write_str("the thread waits between the two accesses"),
            Self::SpansIterations => f.write_str("it spans iterations of a loop, so it is not one unit of work"),
            Self::SpansJob => f.write_str("it encloses work that threads do in parallel"),
            Self::Synchronizes => f.write_str("it ends at the atomic load by which its function receives published data"),
            Self::Excused(runs) => write!(f, "it was interleaved without harm (passing runs: {runs})"),
            Self::NoBudget => f.write_str("over the time budget: it is no repair, and --max-overhead 0 allows no precaution"),
            Self::OverBudget(percent) => write!(f, "over the time budget: its lock would add {percent:.2}% (--max-overhead)"),
            Self::TooLarge => write!(f, "over the size limit: precautions with such evidence may be taken in {MOST_PLACES} places"),
            Self::NoObject => f.write_str("it has no known fault, and its lock would serialize all objects of its type"),
            Self::HoistOverBudget => {
                f.write_str("over the time budget: its lock would have to be taken before a busy mutex (--max-overhead)")
            }
            Self::OverVariableBudget(count) => write!(f, "over budget: {count:.0} lock operations a run on its variable (--budget)"),
            Self::InDependency => f.write_str("it lies in a dependency of an async program"),
            Self::MutexOutOfReach => {
                f.write_str("it lacks a mutex that cannot be taken there, and the evidence is too weak for an injected lock")
            }
            Self::Ignored => f.write_str("atomfix.toml says to ignore it"),
            Self::Threshold(option) => write!(f, "it is below the threshold of {option}"),
        }
    }
}
