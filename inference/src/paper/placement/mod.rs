//! Phases 4 and 5: places the lock operations for each pair that gets a lock, using `crate::place`.

pub(crate) mod held_loops;
mod placements;

pub(crate) use placements::{Placements, Spot, constraints, place_all, remove};
