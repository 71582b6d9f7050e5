//! Strategies that enumerate schedules and know when they are done.

pub mod depth_first;
pub mod dpor;
pub mod exit_block;
pub mod frontier;
pub mod iterative;
pub mod pairs;
mod path;
