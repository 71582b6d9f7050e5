//! Re-exports items that moved to `proposer`, so that their import paths from earlier releases still work.

pub use proposer::{Patch, SourceFile, is_system_header};

use crate::input::Subject;

/// The proposer of source patches, at its released path.
pub mod patch {
    pub use proposer::{Candidate, Code, Evidence, Observed, Preprocessed, Sources, reworded};
}

/// Writes the plan's locks into the source as one mutex. The result is neither compiled nor explored.
#[must_use]
pub fn patch(subject: &Subject) -> Patch {
    proposer::of_plan(&subject.program, &subject.sources, subject.locks())
}
