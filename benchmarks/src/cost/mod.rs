//! What hardening costs on real programs with default flags: the table of `make bench-real`.
//!
//! `programs` says how each is built and run, `workload` runs one build once, `revocations` reads the runtime's counters, and `report`
//! profiles, hardens, measures and prints. `load` does the same for three small programs with very short tests.

pub mod load;
pub(crate) mod programs;
pub mod report;
mod revocations;
pub mod workload;
