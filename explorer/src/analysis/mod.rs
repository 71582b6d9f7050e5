//! Analyses of an execution: failed expectations, data races, a simpler failing schedule, and the atomic pairs that it breaks.

pub mod expectations;
pub mod minimize;
pub mod races;
pub mod violation;
mod weak_orders;
