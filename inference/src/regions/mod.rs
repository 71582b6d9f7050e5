//! The code that one hold of a lock may cover.

pub(crate) mod refusal;
pub(crate) mod region;
