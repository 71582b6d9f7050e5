//! Released functions that newer ones have replaced.

use model::memory::MemoryModel;

use super::options::Options;
use super::stage::{Checked, check_with};
use crate::base::error::Failure;
use crate::base::event::Observer;

/// [`check_with`] in a memory model.
pub fn check_in(options: &Options, model: MemoryModel, observer: Observer<'_>) -> Result<Checked, Failure> {
    check_with(options, model.into(), observer)
}
