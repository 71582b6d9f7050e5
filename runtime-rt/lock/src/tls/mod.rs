//! What a thread finds without a search: its record, its countdowns, and whether it is barred from the runtime.
//!
//! An executable has them in thread-local storage (`block`). A library must not: after `dlopen`, a thread's first access may call `malloc`,
//! even in a signal handler. It uses tables instead (`hashed`).

#[cfg(not(feature = "library"))]
mod block;
mod countdown;
#[cfg(feature = "library")]
mod hashed;

#[cfg(not(feature = "library"))]
use block as storage;
pub(crate) use countdown::Countdown;
#[cfg(feature = "library")]
use hashed as storage;
pub use storage::record;
pub(crate) use storage::{find, hide, is_barred, open, registered, set_barred, set_registered, show};
