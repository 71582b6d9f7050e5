//! Turns placed locks into a plan and its statistics.

pub mod emit;
pub mod statistics;
