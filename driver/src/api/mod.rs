//! Finds a library's bugs without a test: builds and runs the scenarios that `scenarios` generates for its types.
//!
//! The modules are declared from the bottom layer up.

mod options;

mod outcome;

mod clock;
mod functions;

mod compiler;
mod confinement;

mod target;

mod source;

mod header;

mod prepare;

mod tree;

mod worker;

mod reached;

mod search;

mod plain;

mod conclusion;

mod drafts;
mod written;

mod patched;

mod usage;

mod regressions;

mod cluster;

mod generated;
mod reports;

mod stage;

pub use options::Options;
pub use outcome::{Bug, LeftOut, Tested, TestedType};
pub(crate) use regressions::{Compared, Patch, Told, Traces, compare};
pub use stage::api;
