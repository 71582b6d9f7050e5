//! The planner of all searches: a pure function from what the stages so far have shown, and the limits, to the next stage.
//!
//! It starts no process and reads no clock. `search` runs the stages of a search, and the suite those of a test.

mod agenda;
mod observations;
mod recipes;
mod test_observations;
#[cfg(test)]
mod tests;

pub(crate) use agenda::{Agenda, TestStage, Turn, Work};
pub(crate) use observations::{Goal, Length, Observations, Stage, Step};
pub(crate) use recipes::next;
pub(crate) use test_observations::{RACE_RUNS, TestObservations};
