//! Puts other builds in the places of some files while a command runs, and then puts the originals back.

use std::ffi::OsStr;
use std::path::PathBuf;

use profiler::guardian::Guardian;
use profiler::swap::{self, Recovery};

use super::Project;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};

/// A recording build finds its `setting` beside itself. If this process is killed, another one restores the files.
pub(crate) fn swapped<T>(
    places: &[(Project, PathBuf)],
    setting: &OsStr,
    observer: Observer<'_>,
    run: impl FnOnce() -> T,
) -> Result<T, Failure> {
    let guarded = places.iter().map(|(place, build)| [&*place.program, build, &place.folder]);
    let _guardian = (!places.is_empty()).then(|| Guardian::of(guarded)).transpose()?;
    unguarded(places, setting, observer, run)
}

/// The same, but if this process is killed, the next command restores them.
pub(crate) fn unguarded<T>(
    places: &[(Project, PathBuf)],
    setting: &OsStr,
    observer: Observer<'_>,
    run: impl FnOnce() -> T,
) -> Result<T, Failure> {
    let mut swaps = Vec::new();
    let placed = places.iter().try_for_each(|(place, build)| {
        swaps.push((place, swap::swap(&place.program, build, &place.subfolder("")?, setting)?));
        Ok::<(), Failure>(())
    });
    let mut result = placed.map(|()| run());
    for (place, swap) in swaps {
        match swap.undo() {
            Ok(Recovery::Replaced) => {
                observer(Event::Warning(&format!("{} was rebuilt while the command ran; the new one stays", place.name())));
            }
            Ok(_) => {}
            Err(error) => result = Err(error.into()),
        }
    }
    result
}
