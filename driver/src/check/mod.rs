//! Explores the thread schedules of a program; for a hardened program, those of its original too.

pub(crate) mod callers;
mod diagnosis;
pub(crate) mod exploration;
mod kept;
mod options;
mod parts;
pub(crate) mod stage;
pub(crate) mod summary;
mod unprotected;

pub use diagnosis::{Critical, Diagnosis, Interleaving, Step};
pub use options::Options;
pub use stage::{Checked, CheckedBuild, check};
pub use unprotected::Unprotected;
