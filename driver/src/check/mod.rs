//! Explores the thread schedules of a program; for a hardened program, those of its original too.

pub(crate) mod array;
pub(crate) mod budget;
pub(crate) mod callers;
mod causes;
mod cluster;
mod compat;
pub(crate) mod diagnosis;
pub(crate) mod exploration;
mod guided;
pub(crate) mod job;
mod kept;
mod marking;
pub(crate) mod memory;
pub(crate) mod missed;
mod options;
pub(crate) mod parts;
mod passing;
pub(crate) mod plain;
mod precautions;
pub(crate) mod prediction;
pub(crate) mod sequence;
pub(crate) mod slurm;
pub(crate) mod stage;
pub(crate) mod summary;
mod task;
mod unprotected;
pub(crate) mod verdict;

pub use compat::check_in;
pub use diagnosis::{Critical, Diagnosis, Interleaving, Step};
pub use marking::Heuristic;
pub use options::{Cluster, Guide, Job, Options, STEP_TIMEOUT};
pub use prediction::{Method, Prediction, Units};
pub use stage::{Checked, check, check_with};
pub use summary::CheckedBuild;
pub use unprotected::Unprotected;
pub use verdict::Verdict;
