//! Everything about the process under test under one public path. Re-exports only.

#[cfg(feature = "host")]
pub use crate::parts::pool;
#[doc(hidden)]
pub use crate::protocol::machine;
pub use crate::protocol::{detail, found, page, setup, warning};
#[cfg(feature = "host")]
pub use crate::runner::{process, surroundings, watch};
