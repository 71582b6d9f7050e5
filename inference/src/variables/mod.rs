//! Groups access sites into variables, the units that get a lock.

mod blocks;

mod union;
pub(crate) mod variable;
