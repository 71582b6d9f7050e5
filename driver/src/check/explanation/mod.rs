//! Explains a failure in terms of the source. All parts read one traced replay of it.

pub(crate) mod callers;
pub(crate) mod holds;
mod passing;
pub(crate) mod tasks;
pub(super) mod unprotected;
mod violated;

pub(crate) mod diagnosis;

pub(crate) mod explain;
