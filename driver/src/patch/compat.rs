//! Released functions that newer ones have replaced.

use std::path::Path;

use model::memory::MemoryModel;
use report::bugs::Diagnosed;

use super::stage::find_and_patch_with;
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::fix;

/// [`find_and_patch_with`] in a memory model.
pub fn find_and_patch_in(test: &fix::Options, model: MemoryModel, output: &Path, observer: Observer<'_>) -> Result<Diagnosed, Failure> {
    find_and_patch_with(test, model.into(), output, observer)
}
