//! Builds the programs and tests of a Rust workspace with cargo, for exploration.
//!
//! Cargo runs with atomfix as its `RUSTC_WRAPPER`, in the folder `atomfix` within the workspace's target folder. It writes nothing else,
//! not even the lock file. The modules are declared from the bottom layer up.

mod options;

mod config;
mod toolchain;

mod runner;
mod tools;

mod workspace;

mod lockfile;

mod artifacts;

mod recipe;

mod stage;

mod filter;
mod listing;

pub use artifacts::Binary;
pub use filter::Filter;
pub use listing::test;
pub use options::{Goal, Options};
pub use runner::{RUNNER, describe_run};
pub use stage::{Built, build, rebuild, replay};
pub use toolchain::describe_toolchain;
