//! Released functions that newer ones have replaced.

use model::memory::MemoryModel;

use super::options::Options;
use super::stage::{Fixed, fix_with};
use crate::base::error::Failure;
use crate::base::event::Observer;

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
