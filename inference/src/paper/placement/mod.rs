//! Phases 4 and 5: applies `crate::place` to each admitted pair.

pub(crate) mod held_loops;
mod pairs;
mod placements;

pub use placements::{Placements, Spot, constraints, place_all, remove};
