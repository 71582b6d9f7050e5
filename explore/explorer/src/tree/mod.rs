//! Pieces of a search tree as data, so that a search can be divided, stored and estimated.

pub(crate) mod asked;
pub(crate) mod forest;
pub mod sketch;
pub mod subtree;
