//! Decides which observed pairs get a lock.

pub(crate) mod admit;
pub(crate) mod budget;
pub(crate) mod joint;
pub(crate) mod pair;
pub(crate) mod spin;
pub(crate) mod weaken;
