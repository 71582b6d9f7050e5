//! Explores the tests of a project's existing suite, one by one, within one time limit.
//!
//! The modules are declared from the bottom layer up.

mod options;

mod discovery;
mod fixtures;
mod frames;
mod known;
mod neighborhood;
mod program;
mod searches;
mod suppressions;

mod doubts;
mod races;
mod stored;

mod aims;
mod backtraces;
mod inversions;
mod stalls;
mod warnings;

mod outcome;

mod portable;
mod wording;

mod detection;
mod pool;

mod trial;

mod cluster;

pub(crate) mod reports;

mod stage;

pub use backtraces::{Backtrace, Role};
pub(crate) use discovery::{Case, LISTING};
pub(crate) use fixtures::{Prepared, Suite, with_fixtures};
pub use frames::Frame;
pub use inversions::{Inversion, NestedLock};
pub use options::Options;
pub use outcome::{Bug, Outcome, Status, Tested};
pub use races::{Access, Race};
pub use stage::test;
pub(crate) use stage::test_cases;
pub use warnings::{Warning, WarningKind};
