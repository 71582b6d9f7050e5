//! From a claim to a lock, by the cheapest mechanism that fits.

pub(crate) mod cost;
pub(crate) mod group;

pub(crate) mod atomic;
pub(crate) mod injected;
pub(crate) mod mutex;

mod forgotten;
mod object;

pub(crate) mod choose;
