//! Explores the thread schedules of a program; for a hardened program, those of its original too.

pub(crate) mod array;
pub(crate) mod budget;
pub(crate) mod causes;
mod cluster;
pub(crate) mod conclusion;
pub(crate) mod explanation;
pub(crate) mod exploration;
mod guided;
pub(crate) mod isolation;
pub(crate) mod job;
mod kept;
mod marking;
pub(crate) mod missed;
mod options;
pub(crate) mod parts;
pub(crate) mod plain;
pub(crate) mod plan;
mod precautions;
pub(crate) mod prediction;
pub(crate) mod runner;
pub(crate) mod search;
pub(crate) mod sequence;
mod slurm;
pub(crate) mod stage;
pub(crate) mod summary;

pub(crate) mod traced;
pub(crate) mod verdict;

pub use explanation::diagnosis::{Critical, Diagnosis, Interleaving, Step};
pub use explanation::unprotected::Unprotected;
pub use marking::Heuristic;
pub use options::{Cluster, Guide, Job, Options, STEP_TIMEOUT};
pub use precautions::rests_on_precautions;
pub use prediction::{Method, Prediction, Units};
pub use stage::{Checked, check};
pub use summary::CheckedBuild;
pub use verdict::Verdict;
