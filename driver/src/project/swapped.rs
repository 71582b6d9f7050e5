//! Runs a command with other builds in the places of some files.
//!
//! They are there only in its sandbox. With `--no-sandbox` the files themselves are replaced, and put back afterwards.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use explorer::runner::surroundings::Surroundings;
use model::abi::RECORD_BESIDE;
use profiler::guardian::Guardian;
use profiler::swap::{self, Recovery};
use sandbox::Swap;

use super::Project;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;

/// `run` gets the surroundings for the command. A recording build finds its `setting` beside itself.
pub(crate) fn swapped<T>(
    places: &[(Project, PathBuf)],
    (mut surroundings, setting): (Surroundings, &OsStr),
    observer: Observer<'_>,
    run: impl FnOnce(&Surroundings) -> T,
) -> Result<T, Failure> {
    let Some(sandbox) = surroundings.sandbox.as_mut().filter(|_| sandbox::is_on()) else {
        return for_real(places, setting, observer, || run(&surroundings));
    };
    sandbox.swaps.extend(places.iter().map(|(place, build)| Swap { place: place.program.clone(), file: build.clone() }));
    if setting.is_empty() {
        return Ok(run(&surroundings));
    }
    let scratch = input::scratch()?;
    let (file, name) = (scratch.path().join("setting"), RECORD_BESIDE.rsplit('/').next().unwrap_or_default());
    input::write(&file, setting.as_bytes())?;
    for (place, _) in places {
        sandbox.swaps.push(Swap { place: place.subfolder("")?.join(name), file: file.clone() });
    }
    Ok(run(&surroundings))
}

/// If this process is killed, another one restores the files, or else the next command.
fn for_real<T>(places: &[(Project, PathBuf)], setting: &OsStr, observer: Observer<'_>, run: impl FnOnce() -> T) -> Result<T, Failure> {
    let guarded = places.iter().map(|(place, build)| [&*place.program, build, &place.folder]);
    let _guardian = (!places.is_empty()).then(|| Guardian::of(guarded)).transpose()?;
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
