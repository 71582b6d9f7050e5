//! The options of `fix`, and the reasons for which it may give up.

use std::ffi::OsString;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use profiler::signals::Interrupt;

use crate::infer;

/// The options of [`fix`](super::fix).
#[derive(Clone, Debug)]
pub struct Options {
    /// The program, and how to infer its plan.
    pub infer: infer::Options,
    /// Where to write the repaired program.
    pub output: PathBuf,
    /// The arguments to explore with, and to profile with if there is no profile.
    pub arguments: Vec<OsString>,
    /// A failing schedule to start from. Its arguments apply if there are no others.
    pub schedule: Option<PathBuf>,
    /// A safety limit for all searches and the builds between them. Each search is bounded by executions.
    pub timeout: Duration,
    /// Ends profiling.
    pub interrupt: Interrupt,
    /// Polled during the searches; `true` ends them and keeps the best plan.
    pub stop: fn() -> bool,
}

impl Options {
    /// The defaults of `atomfix fix PROGRAM -o OUTPUT`.
    pub fn new(program: impl Into<PathBuf>, output: impl Into<PathBuf>) -> Self {
        Self {
            infer: infer::Options::new(program),
            output: output.into(),
            arguments: Vec::new(),
            schedule: None,
            timeout: Duration::from_secs(120),
            interrupt: Interrupt::default(),
            stop: || false,
        }
    }
}

/// Why a failure is left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unrepaired {
    /// No schedule was found that passes.
    AlwaysFails,
    /// A signal came before the wait for it.
    LostWakeUp,
    /// An execution did not end.
    Endless,
    /// No constraint helped, of so many that were tried.
    NoConstraint(usize),
    /// The time ran out, or the user stopped the search.
    Stopped,
}

impl fmt::Display for Unrepaired {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::AlwaysFails => {
                "the program fails in every explored schedule, so no lock or order can help; if plain runs pass, atomfix's model may be at fault"
            }
            Self::LostWakeUp => {
                "a lost wake-up needs a change in the source: set and test the condition under the mutex, in a loop around the wait"
            }
            Self::Endless => "the execution hits a limit; use a test that ends sooner",
            Self::NoConstraint(0) => "no lock or order excludes this schedule without spanning a wait or serializing whole threads",
            Self::NoConstraint(tried) => return write!(f, "no lock or order removed it ({tried} tried)"),
            Self::Stopped => "the search was stopped first; run `atomfix fix` again to go on, with a longer --timeout",
        })
    }
}
