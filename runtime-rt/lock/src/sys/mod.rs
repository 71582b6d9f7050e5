//! The only raw system calls. They leave `errno` alone and are no cancellation points, unlike libc's wrappers.

pub mod call;
pub mod clock;
pub(crate) mod file;
pub mod futex;
pub(crate) mod linkage;
pub mod membarrier;
pub mod memory;
pub(crate) mod mutex;
pub(crate) mod sandbox;
pub mod thread;
