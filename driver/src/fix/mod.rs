//! Explores a test at length, and adds a constraint for each failing schedule until none is found.

mod options;

mod host;

pub(crate) mod session;

mod stage;

mod compat;

pub use compat::*;
pub use options::Options;
pub use session::as_its_test;
pub(crate) use stage::write_files;
pub use stage::{Fixed, fix, fix_with};
