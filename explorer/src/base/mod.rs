//! Thread sets, random numbers, steps, and which events conflict.

pub mod dependence;
pub mod random;
pub(crate) mod step;
pub mod threads;
