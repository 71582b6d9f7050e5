//! Runs instrumented programs and learns from those runs that pass.
//!
//! In order: `perturb` gives each run its seed, `adapt` its delays, `wanted` and `pauses` the orders to bring about, `run` runs a program and judges it, `collect` and `observe` read the recordings that its
//! processes left (`model::recording`), `symbols` names the locks in them, `swap` puts the instrumented program in the place of
//! the original while a test suite runs. `reports` reads what other tools have seen of a run.
//!
//! The rule that everything keeps: a run that fails never makes an interleaving legal. Not here: building the instrumented program (`passes`,
//! `cli`), and what a profile means (`inference`).

pub mod adapt;
pub mod collect;
mod deadlock;
mod difference;
pub mod error;
pub mod guardian;
pub mod observe;
pub mod pauses;
pub mod perturb;
mod procfs;
pub mod reports;
pub mod run;
pub mod signals;
mod silence;
pub mod stored;
pub mod swap;
pub mod symbols;
pub mod wanted;

pub use error::ProfileError;
