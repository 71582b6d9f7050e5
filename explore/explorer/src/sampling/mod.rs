//! Randomized strategies. They find bugs but never prove that there are none.

mod classes;
pub mod coverage;
mod families;
pub mod nearby;
pub mod pauses;
pub mod pct;
pub mod pos;
pub mod random;
pub mod sampler;
pub mod selective;
pub mod weighted;
