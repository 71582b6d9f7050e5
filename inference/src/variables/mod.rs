//! Groups access sites into variables, the units that get a lock.

pub(crate) mod access;
mod blocks;
pub(crate) mod explain;
mod union;
pub(crate) mod variable;
