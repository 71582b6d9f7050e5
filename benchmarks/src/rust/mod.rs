//! `cargo atomfix` on crates of crates.io: published bugs, the crates' own tests, small tests beside loom and Shuttle, and tokio's tasks.

mod bugs;
mod compared;
mod packages;
mod stage;
mod suites;
mod tasks;

pub use stage::{Options, run};
