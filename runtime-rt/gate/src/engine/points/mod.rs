//! Scheduling points, and what can happen at one: a signal, a cancellation, a failure, the end of a thread or of the process.
//!
//! These files call each other, because a request may fail or be interrupted, and both are requests in turn.

pub(crate) mod atomics;
pub(crate) mod coarse;
pub(crate) mod destroyed;
pub(crate) mod endings;
pub(crate) mod exit_handlers;
pub(crate) mod fast_forward;
pub(crate) mod interrupts;
pub(crate) mod keys;
pub(crate) mod lifetime;
pub(crate) mod prebuilt;
pub(crate) mod quick;
pub(crate) mod request;
pub(crate) mod sampled;
mod skipped;
pub(crate) mod stamps;
pub(crate) mod tasks;
