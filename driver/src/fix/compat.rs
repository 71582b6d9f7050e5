//! Released items that have moved, and functions that newer ones have replaced.

use model::memory::MemoryModel;

use super::options::Options;
use super::stage::{Fixed, fix_with};
use crate::base::error::Failure;
use crate::base::event::Observer;
pub use crate::experiments::forced::{Experiments, experiment};
pub use crate::experiments::overlapped::{Overlapped, overlap_calls};
pub use crate::experiments::recorded::{Recorded, explore_recorded};
pub use crate::experiments::served::profile_with_clients;
pub use crate::experiments::stored::{Repaired, repair_stored};
pub use crate::experiments::witnesses::Finding;
pub use crate::project::constraints::Justified;
pub use crate::project::unrepaired::{cut_short, store_cut_short, store_unrepaired, unrepaired_failures};
pub use crate::repair::unrepaired::Unrepaired;

/// [`fix_with`] in a memory model.
pub fn fix_in(options: &Options, model: MemoryModel, observer: Observer<'_>) -> Result<Fixed, Failure> {
    fix_with(options, model.into(), observer)
}

impl Options {
    /// [`Options::host`] without its warnings.
    pub fn of_host(&self) -> Result<Self, Failure> {
        self.host(&|_| ())
    }
}
