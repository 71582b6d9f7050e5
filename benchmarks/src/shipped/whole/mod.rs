//! Hardens whole programs from a light load, and reports their cost under a heavy one beside the planted bugs that are gone.
//!
//! `catalog` lists the programs, `stages` times atomfix beside a plain build, `overhead` times the hardened file, and `run` prints the tables.

mod catalog;
mod overhead;
mod run;
mod stages;

pub use run::{Options, run};
