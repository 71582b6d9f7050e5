//! Hardens, explores, and adds a constraint for each failing schedule until none is found.

mod options;

mod trial;

mod proposals;

mod search;

mod stage;

pub use crate::project::constraints::Justified;
pub use options::{Options, Unrepaired};
pub use stage::{Fixed, fix};
