//! Explores, and adds a constraint for each failing schedule until none is found: briefly after profiling, or at length in `fix`.

mod options;

mod host;

mod coincidences;
pub(crate) mod rounds;

mod weaken;

pub(crate) mod memory_orders;

pub(crate) mod searches;

pub(crate) mod repair;

pub(crate) mod proposals;

mod differences;

pub(crate) mod parts;

mod forcing;

mod search;

mod experiments;

mod blame;

mod stored;

mod witnesses;

mod overlapped;

mod recorded;

mod served;
pub(crate) mod session;
mod stage;

mod compat;

pub use crate::project::constraints::Justified;
pub use crate::project::unrepaired::{store_unrepaired, unrepaired_failures};
pub use compat::fix_in;
pub use experiments::{Experiments, experiment};
pub use options::{Options, Unrepaired};
pub use overlapped::{Overlapped, overlap_calls};
pub use recorded::{Recorded, explore_recorded};
pub use served::profile_with_clients;
pub use session::as_its_test;
pub use stage::{Fixed, fix, fix_with};
pub use stored::{Repaired, repair_stored};
pub use witnesses::Finding;
