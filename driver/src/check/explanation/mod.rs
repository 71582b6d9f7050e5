//! Explains a failure in terms of the source. All parts read its one [`Explanation`].

pub(crate) mod callers;
mod failure;
mod faulty;
pub(crate) mod frames;
pub(crate) mod holds;
mod missed_write;
mod passing;
pub(crate) mod tasks;
pub(super) mod unprotected;
pub(crate) mod violated;

pub(crate) mod backtraces;
pub(crate) mod diagnosis;

pub(crate) mod explain;

pub(crate) use failure::Explanation;
