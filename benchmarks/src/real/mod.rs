//! Real programs, unmodified, from Debian's source packages: build, profile, harden, verify, measure.
//!
//! `chain` takes `pbzip2`, `zstd` and `memcached` through these steps. `corpus` makes input data, and `latency` times single requests.
//! `in_process`, `bugs`, `schedules`, `explored_suites` and `generated` explore the code of such programs.

pub mod bugs;
pub mod chain;
pub(crate) mod corpus;
pub mod explored_suites;
pub mod generated;
mod in_process;
mod latency;
mod library_catalog;
pub(crate) mod memcached;
pub mod packages;
pub mod pbzip2;
pub mod schedules;
pub mod stress;
mod suite_catalog;
pub mod test_suites;
mod zstd;
