//! Gives each execution a fresh program state: by restoring memory, by forking, or by starting the program again.

pub(crate) mod answers;
pub(crate) mod driver;
pub(crate) mod exec;
mod fork;
mod host;
mod restore;
mod sandbox;
pub(crate) mod successor;
