//! The only raw system calls. They leave `errno` alone and are no cancellation points, unlike libc's wrappers.
//!
//! Without a log these are `futex`, `clock_gettime`, and `mmap` and `munmap` for more than 32 threads.

pub mod call;
pub mod clock;
pub mod futex;
pub(crate) mod linkage;
pub mod memory;
pub(crate) mod mutex;
pub(crate) mod sandbox;
pub mod thread;
