//! The pairs of the profile that should be atomic, whatever it costs, and the regions of constraints.

pub(crate) mod candidate;
mod jobs;
pub(crate) mod ruled;

pub(crate) mod chains;
pub(crate) mod constrained;
mod links;
pub(crate) mod tentative;
pub(crate) mod verdict;

mod collect;

pub(crate) use collect::candidates;
