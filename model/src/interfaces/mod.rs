//! What the driver, the passes and the runtimes ask of each other.

pub mod abi;
pub mod budget;
pub mod cause;
#[doc(hidden)]
pub mod notice;
#[cfg(feature = "std")]
pub mod pass;
pub mod tasks;
#[doc(hidden)]
pub mod watch;
#[cfg(feature = "std")]
pub mod weave;
