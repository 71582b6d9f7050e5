//! Finds the types to test in a build directory. Its translation units supply the compiler flags, template arguments and set-up code.

mod files;

mod ranking;

mod reading;

mod types;

pub(super) use files::Files;
pub(super) use types::{library, uses};
