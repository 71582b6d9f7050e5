//! Explores the thread schedules of a program; for a hardened program, those of its original too.

mod diagnosis;
pub(crate) mod exploration;
mod kept;
mod options;
mod parts;
mod stage;

pub use diagnosis::{Critical, Diagnosis, Step};
pub use options::Options;
pub use stage::{Checked, CheckedBuild, check};
