//! SCTBench (mc-imperial/sctbench), run from a folder of programs that the user built: how soon each strategy finds each bug, what
//! hardening makes of the programs, and how fast their schedules are explored.
//!
//! Names, arguments and published numbers are in `sct/programs.toml`; nothing of the programs is part of this project.
//! Not run: what is built by build systems of its own time (parsec, radbench); the table says why.

mod catalog;
pub mod harden;
mod report;
pub mod search;
pub mod throughput;

pub use catalog::Built;
