//! The repair loop, which `profile` and `fix` share, and its use for constraints: the gate explores, and each failing schedule gets a
//! constraint until none is found.

pub(crate) mod unrepaired;

pub(crate) mod rounds;

pub(crate) mod searches;

pub(crate) mod progress;

pub(crate) mod proposals;

pub(crate) mod differences;

pub(crate) mod parts;

pub(crate) mod forcing;

pub(crate) mod search;

pub(crate) mod blame;

pub(crate) mod stored;

pub use crate::project::constraints::Justified;
pub use stored::{Repaired, repair_stored};
pub use unrepaired::Unrepaired;
