//! Finds the *parties* of some races: the functions that must hold a lock, and from where to where.

pub(crate) mod calls;
pub(crate) mod data;
pub(crate) mod holders;
