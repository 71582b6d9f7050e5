//! What hardening costs on real programs with default flags: the table of `make bench-real`.
//!
//! `programs` says how each is built, tested and loaded, and `workload` runs one build once. `prepare` profiles and hardens, `profiling`
//! compares a profiled run with ThreadSanitizer, `revocations` reads the runtime's counters, and `report` measures and prints.

mod prepare;
mod profiling;
pub(crate) mod programs;
pub mod report;
mod revocations;
pub mod workload;
