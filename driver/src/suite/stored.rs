//! The failing schedules that earlier runs of a test have stored.

use std::path::{Path, PathBuf};

use explorer::target::page::C11;
use explorer::target::watch::Explored;
use model::ids::fnv1a;
use model::memory::MemoryModel;
use model::report::FailureKind;

use super::discovery::Case;
use super::options::Options;
use super::suppressions::Suppressions;
use crate::base::error::Failure;
use crate::check::exploration::{self, Task, is_failure};
use crate::replay;

/// Where they are kept, for a program with this `state` folder. Tests of one program differ in their names or their arguments.
pub(super) fn folder(case: &Case, state: &Path) -> PathBuf {
    const LONGEST: usize = 60;
    let Case { name, arguments, .. } = case;
    let plain: String = name.chars().take(LONGEST).map(|letter| if letter.is_ascii_alphanumeric() { letter } else { '_' }).collect();
    let words = arguments.iter().map(|argument| argument.as_encoded_bytes()).chain([name.as_bytes()]);
    let hash = fnv1a(&words.collect::<Vec<_>>().join(&0)) >> 32;
    case.cargo_folder.as_deref().unwrap_or(state).join(format!("tests/{plain}-{hash:08x}"))
}

/// The failure that a stored schedule still leads to. One that is damaged or no longer fits is passed over: the search follows anyway.
/// So is that of a race if some are suppressed, since a replay ends at any race.
pub(super) fn failure(task: &Task<'_>, path: &Path, options: &Options, case: &Case) -> Result<Option<Explored>, Failure> {
    let Ok(schedule) = replay::read(path) else { return Ok(None) };
    let any_race_fails = options.races && Suppressions::of(case)?.is_empty();
    let failure = schedule.failure.as_ref().filter(|failure| failure.kind != FailureKind::StepLimit);
    let failure = failure.filter(|failure| failure.kind != FailureKind::DataRace || any_race_fails);
    let (Some(failure), Ok(setup)) = (failure, replay::setup(&schedule, path)) else { return Ok(None) };
    if setup.habits & C11 != 0 && options.memory_model == MemoryModel::Sequential {
        return Ok(None);
    }
    let mut replayed = exploration::run(&Task { setup: &setup, ..*task })?;
    replayed.found.failures.retain(is_failure);
    for found in &mut replayed.found.failures {
        (found.minimized, found.critical) = (setup.replay.clone(), failure.critical);
    }
    Ok((replayed.found.divergence.is_none() && !replayed.found.failures.is_empty()).then_some(replayed))
}
