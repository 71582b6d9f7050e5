//! An exploration divided into work units (*parts*), to run on several processes or machines, or to resume after an interruption.
//!
//! In reading order: ordered identifiers (`id`); the work of one part (`task`); the queue (`campaign`); the merged result (`total`), its
//! coverage (`covered`) and the remaining work (`estimate`); checkpoints and their merging (`file`).
//!
//! Invariant: the parts and their results depend only on the program and the options, never on the number or speed of workers. A run that
//! `--timeout` cuts short is exempt. The first part runs alone, since it learns which memory is shared.
//!
//! `pool` runs the parts in worker processes.

pub mod campaign;
mod covered;
mod estimate;
pub mod file;
pub mod id;
mod inherited;
pub mod pool;
mod released;
pub mod task;
pub mod total;
