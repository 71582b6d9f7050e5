//! The types of a build directory. Flags come from its units, and template arguments and set-up from their code.

mod files;

mod ranking;

mod reading;

mod types;

pub(super) use files::Files;
pub(super) use types::{library, uses};
