//! Explores the tests of a project's existing suite, one by one, within one time limit.
//!
//! The modules are declared from the bottom layer up.

mod options;

mod discovery;
mod doubts;
mod searches;

mod outcome;

mod portable;

mod pool;

mod trial;

mod clock;
mod cluster;

mod reports;

mod stage;

pub(crate) use discovery::{Case, LISTING, neighbors};
pub(crate) use doubts::{fails_again, needs_early_timer};
pub use options::Options;
pub use outcome::{Bug, Outcome, Status, Tested};
pub use stage::test;
pub(crate) use stage::test_cases;
