//! Explores the thread schedules of a program; for a hardened program, those of its original too.

mod array;
pub(crate) mod callers;
mod cluster;
mod diagnosis;
pub(crate) mod exploration;
mod guided;
mod job;
mod kept;
mod marking;
mod options;
pub(crate) mod parts;
pub(crate) mod plain;
pub(crate) mod prediction;
pub(crate) mod sequence;
mod slurm;
pub(crate) mod stage;
pub(crate) mod summary;
mod unprotected;

pub use cluster::Cluster;
pub use diagnosis::{Critical, Diagnosis, Interleaving, Step};
pub use guided::Guide;
pub use job::Job;
pub use marking::Heuristic;
pub use options::Options;
pub use prediction::{Method, Prediction, Units};
pub use stage::{Checked, CheckedBuild, check};
pub use unprotected::Unprotected;
