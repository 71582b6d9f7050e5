//! The harness behind every published number: kernels of real bugs through the whole chain, and real programs.
//!
//! It drives the `atomfix` command as a user would, and knows nothing of its insides but reports and plan files. The exceptions are
//! `door`, which injects plans that no user could, and `agreement`, which starts the engine's own searches.
//!
//! A benchmark is a function that takes the [`session::Environment`] and its options, prints its table, and returns its
//! [`session::Problems`]. All share `child` to run commands, `session` to run atomfix, `source` to fetch and build Debian's packages,
//! `journal` to resume, `measure` to time, and `table` to print.
#![expect(clippy::print_stderr, clippy::print_stdout, reason = "benchmarks print their tables and their progress")]

pub mod agreement;
pub mod archive;
pub mod campaign;
pub mod changes;
pub mod check_speed;
pub mod child;
pub mod cost;
pub mod counts;
pub mod damaged;
pub mod door;
pub mod enforcement;
pub mod expect;
pub mod gate;
mod journal;
pub mod libraries;
pub mod locks;
pub mod machine;
pub mod measure;
pub mod migration;
pub mod mutation;
pub mod orders;
pub mod prediction;
pub mod real;
pub mod reload;
pub mod robust;
pub mod rust;
pub mod sandbox;
pub mod score;
pub mod sct;
pub mod session;
pub mod shipped;
mod source;
pub mod table;
mod verdict;
