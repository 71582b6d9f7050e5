//! Explores the tests of a project's existing suite, one by one, within one time limit.
//!
//! The modules are declared from the bottom layer up.

mod options;

mod discovery;
mod findings;
mod fixtures;
mod known;
mod neighborhood;
mod program;

mod doubts;
mod polling;
mod stored;

mod aims;
mod stalls;

mod outcome;

mod grounds;

mod wording;

mod detection;
mod pool;

mod trial;

mod cluster;

pub(crate) mod reports;

mod children;
mod overlapped;

mod uncontrolled;

mod stage;

pub use crate::build::thread_sanitizer::thread_sanitizer_runtime;
pub use crate::check::explanation::backtraces::{Backtrace, Role};
pub use crate::check::explanation::frames::Frame;
pub(crate) use discovery::{Case, Framework, LISTING};
pub use findings::inversions::{Inversion, NestedLock};
pub use findings::lines::RacingLine;
pub(crate) use findings::races::{self, SpinLocks, add as add_races};
pub use findings::races::{Access, Race};
pub use findings::warnings::{Warning, WarningKind};
pub(crate) use fixtures::{Prepared, Suite, with_fixtures};
pub use options::Options;
pub use outcome::{Bug, Outcome, Status, Tested};
pub use stage::test;
pub(crate) use stage::test_cases;
