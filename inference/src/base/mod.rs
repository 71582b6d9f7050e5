//! Data structures and graph walks that every phase uses.

pub(crate) mod by_node;
pub mod flow;
pub(crate) mod name;
pub(crate) mod sets;
