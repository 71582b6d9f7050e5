//! The reasons for which the repair loop may give up.

use std::fmt;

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
