//! The locks as data: state word, held sets, waiting, the wait-for graph. No system calls, so that threads can be data in tests.

pub mod atomic;
#[cfg(not(feature = "loom"))]
pub(crate) mod watch;
pub mod word;

pub mod entry;
pub mod hold;
pub mod pins;
pub mod scope;
pub mod thread;
#[cfg(not(feature = "loom"))]
pub(crate) mod touches;

pub mod domain;
pub mod slots;

pub mod wait;

pub mod enter;
pub mod glance;
pub mod leave;
pub mod lock;
pub mod short;

pub mod activity;
pub mod keyed;

pub mod cycle;
pub mod graph;

#[cfg(all(test, not(feature = "loom")))]
mod tests;
