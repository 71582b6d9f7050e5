//! Explores, and adds a constraint for each failing schedule until none is found: briefly after profiling, or at length in `fix`.

mod options;

mod host;

mod weaken;

pub(crate) mod memory_orders;

mod trial;

mod proposals;

mod parts;

mod search;

mod experiments;

mod stage;

pub(crate) mod probe;

pub use crate::project::constraints::Justified;
pub use experiments::{Experiments, experiment};
pub use options::{Options, Unrepaired};
pub use stage::{Fixed, fix, fix_in};
