//! Makes a concurrent test of a sequential one: a second thread repeats one of the test's calls while the test makes another.
//!
//! This follows Samak and Ramanathan, "Synthesizing Tests for Detecting Atomicity Violations". `docs/internals/overlap.md` has the design.

pub(crate) mod code;

pub(crate) mod trial;

pub(crate) mod surveyed;

pub(crate) mod reported;

pub(crate) mod stage;

pub(crate) mod compared;

pub use inference::overlap::contract::Contract;
pub use stage::{Counts, TestCall, Witness};
