//! Decides where each function acquires, downgrades and releases each lock.

pub mod constraint;
pub(crate) mod held_loops;
pub mod operation;
mod placements;

pub use placements::{Placements, Spot, constraints, place_all, remove};
