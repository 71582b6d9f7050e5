//! Everything about the process under test under one public path. Re-exports only.

#[cfg(feature = "host")]
pub use crate::parts::pool;
pub use crate::protocol::{detail, found, page, setup, warning};
pub use crate::protocol::{habits, machine, message, notes, sites};
#[cfg(feature = "host")]
pub use crate::runner::watched_sites::Sites;
#[cfg(feature = "host")]
pub use crate::runner::{process, surroundings, watch};
