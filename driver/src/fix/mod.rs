//! Explores a test at length, and adds a constraint for each failing schedule until none is found.

mod options;

mod host;

pub(crate) mod session;

mod stage;

pub use crate::experiments::forced::{Experiments, experiment};
pub use crate::experiments::overlapped::{Overlapped, overlap_calls};
pub use crate::experiments::recorded::{Recorded, explore_recorded};
pub use crate::experiments::served::profile_with_clients;
pub use crate::experiments::stored::{Repaired, repair_stored};
pub use crate::experiments::witnesses::Finding;
pub use crate::project::constraints::Justified;
pub use crate::project::unrepaired::{cut_short, store_cut_short, store_unrepaired, unrepaired_failures};
pub use crate::repair::unrepaired::Unrepaired;
pub use options::Options;
pub use session::as_its_test;
pub(crate) use stage::write_files;
pub use stage::{Fixed, fix};
