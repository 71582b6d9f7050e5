//! Signal handlers, by which system calls, faults and time-outs reach the engine.

mod assembly;
pub(crate) mod child;
pub(crate) mod dispatch;
mod landing;
pub(crate) mod signals;
mod stepping;
