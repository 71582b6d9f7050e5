//! Analyses of an execution: failed expectations, data races, a simpler failing schedule, and the atomic pairs that it breaks.

pub mod expectations;
mod granules;
pub mod minimize;
pub mod races;
pub mod tap;
pub mod violation;
mod weak_orders;
