//! Groups access sites into variables, the units that get a lock.

pub mod access;
mod blocks;
pub mod explain;
mod union;
pub mod variable;
