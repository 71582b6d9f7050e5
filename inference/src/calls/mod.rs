//! The call graph, and what a call may do: access variables, block, take locks, start threads or never return.

pub mod early;
pub mod ends;
pub(crate) mod graph;
pub mod program_lock;
pub mod reach;
pub mod summary;
