//! Measures whether a shipped binary is protected: a package with a bug that its tests miss is profiled under those tests, hardened, and
//! run under load.
//!
//! `catalog` and `held_out` list the packages, `tree` builds their variants, `load` runs one, `screen` selects the bugs, `trial` hardens
//! one and judges it, `cost` times the program without a bug, `summary` counts, and `run` takes the packages through these stages.
//! `real_bugs` plants nothing, and judges the bugs of `real_catalog`. `servers` has three servers under their real clients.
//! `whole` has programs of the size of Apache, with every lock on.
//! atomfix never sees a load, and the selection of bugs never sees a result of atomfix.

mod catalog;
mod cost;
mod held_out;
mod load;
mod real_bugs;
mod real_catalog;
mod run;
mod screen;
pub mod servers;
mod summary;
mod tree;
mod trial;
pub mod whole;

pub use real_bugs::real_bugs;
pub use run::{Options, run};
