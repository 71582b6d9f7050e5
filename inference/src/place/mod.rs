//! Where one function acquires, downgrades and releases one lock, by the path-sensitive rules of Weeratunge et al., Figure 6.

pub mod constraint;

pub(crate) mod operation;

pub(crate) mod actions;
