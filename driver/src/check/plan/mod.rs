//! The planner of all searches: a pure function from what the stages so far have shown, and the limits, to the next stage.
//!
//! It starts no process and reads no clock. `search` runs what it asks for.

mod observations;
mod recipes;
#[cfg(test)]
mod tests;

pub(crate) use observations::{Goal, Length, Observations, Stage, Step};
pub(crate) use recipes::{MANY, next};
