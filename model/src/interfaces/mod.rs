//! What the driver, the passes and the runtimes ask of each other.

pub mod abi;
pub mod budget;
pub mod cause;
#[cfg(feature = "std")]
pub mod collision;
pub mod notice;
#[cfg(feature = "std")]
pub mod pass;
pub mod tasks;
#[cfg(feature = "std")]
pub mod weave;
