//! Turns placed locks into a plan and its statistics.

pub(crate) mod emit;
pub(crate) mod explain;
pub(crate) mod statistics;
