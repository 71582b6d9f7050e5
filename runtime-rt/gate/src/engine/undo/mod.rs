//! What an execution changes, so that it can be put back. Nothing here knows `Engine`.

pub(crate) mod channels;
pub(crate) mod leftovers;
mod moves;
pub(crate) mod restorer;
pub(crate) mod sandboxed;
pub(crate) mod views;
