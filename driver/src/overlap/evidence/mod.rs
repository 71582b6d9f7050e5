//! What traces say about a test's calls: which to overlap, whether the library allows that, and whether a race is harmful. Nothing here runs a program.

pub(crate) mod callbacks;
pub(crate) mod candidates;
pub(crate) mod code;
pub(crate) mod contract;
pub(crate) mod covered;
pub(crate) mod first_use;
pub(crate) mod footprint;
pub(crate) mod meeting;
mod memory;
mod moved;
pub(crate) mod outputs;
pub(crate) mod parties;
mod scratch;
mod spans;
mod spin_locks;
pub(crate) mod survey;
pub(crate) mod trace;
