//! The outer loop: runs executions until the strategy or a limit ends the search.

pub(crate) mod explore;
mod limit;
pub(crate) mod line;
mod races;
mod refine;
mod scouts;
mod simplify;
mod strategies;
mod windows;
