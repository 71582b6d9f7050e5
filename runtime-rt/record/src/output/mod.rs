//! Where observations go: tables in a file that the process maps.

pub(crate) mod mapping;
pub(crate) mod table;
