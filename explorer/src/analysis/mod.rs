//! Analyses of an execution: data races, a simpler failing schedule, and the atomic pairs that it breaks.

pub mod minimize;
pub mod races;
pub mod violation;
