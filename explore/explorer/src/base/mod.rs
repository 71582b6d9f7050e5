//! Thread sets, random numbers, steps, and which events conflict.

pub mod dependence;
pub(crate) mod fairness;
pub(crate) mod marks;
pub mod random;
pub(crate) mod step;
pub mod threads;
