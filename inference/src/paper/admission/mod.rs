//! Decides which observed pairs get a lock.

pub mod admit;
pub mod budget;
pub mod joint;
pub(crate) mod pair;
pub(crate) mod spin;
pub mod weaken;
