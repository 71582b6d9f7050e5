//! Data structures and graph walks that every phase uses.

pub mod flow;
pub(crate) mod memo;
pub(crate) mod name;
pub(crate) mod sets;
