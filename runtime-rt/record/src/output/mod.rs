//! Where observations go: tables in a file that the process maps, and a folder that says how it was started.

pub(crate) mod mapping;
pub(crate) mod start;
pub(crate) mod table;
