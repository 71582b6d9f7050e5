//! Re-exports items that moved to `proposer`, so that their import paths from earlier releases still work.

pub use proposer::{Patch, SourceFile, is_system_header};

use crate::input::Subject;

/// The proposer of source patches, at its released path.
pub mod patch {
    pub use proposer::{Candidate, Code, Evidence, Observed, Preprocessed, Sources, reworded};
}

/// Leaves out every lock, since nothing here can verify a patch. Use `driver::patch`.
#[must_use]
pub fn patch(subject: &Subject) -> Patch {
    proposer::of_plan(&subject.program, &subject.sources, subject.locks())
}
