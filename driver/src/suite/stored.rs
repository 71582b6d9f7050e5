//! The failing schedules that earlier runs of a test have stored.

use std::path::{Path, PathBuf};
use std::time::Duration;

use explorer::protocol::habits::{Feature, Learned, Request};
use explorer::protocol::machine::MaxStall;
use explorer::protocol::setup::Setup;
use explorer::runner::watch::Explored;
use explorer::select::config::Name;
use model::ids::fnv1a;
use model::memory::MemoryModel;
use model::report::FailureKind;

use super::discovery::Case;
use super::findings::suppressions::Suppressions;
use super::options::Options;
use crate::base::error::Failure;
use crate::check::budget::Share;
use crate::check::exploration::{self, is_failure};
use crate::check::runner::Runner;
use crate::replay;

/// Where they are kept, for a program with this `state` folder. Tests of one program differ in their names or their arguments.
pub(super) fn folder(case: &Case, state: &Path) -> PathBuf {
    const LONGEST: usize = 60;
    let Case { name, arguments, .. } = case;
    let plain: String = name.chars().take(LONGEST).map(|letter| if letter.is_ascii_alphanumeric() { letter } else { '_' }).collect();
    let words = arguments.iter().map(|argument| argument.as_encoded_bytes()).chain([name.as_bytes()]);
    let child = case.variable(explorer::expectations::ENV_CHILD);
    let words = words.chain(child.iter().map(|number| number.as_encoded_bytes()));
    let hash = fnv1a(&words.collect::<Vec<_>>().join(&0)) >> 32;
    case.cargo_folder.as_deref().unwrap_or(state).join(format!("tests/{plain}-{hash:08x}"))
}

/// What has come of a stored failure.
pub(super) enum Recalled {
    Replayed(Explored),
    /// It may need a longer stall than this run allows, and is not replayed.
    BeyondStall {
        what: String,
        limit: MaxStall,
    },
    /// It no longer replays. `what` is its kind and place, and `near` the search around its schedule.
    Sought {
        what: String,
        near: Explored,
    },
}

/// A schedule that is damaged is passed over: the search follows anyway. So is that of a race if some are suppressed, since a replay ends
/// at any race. One that no longer fails is sought once, which a file beside it notes.
pub(super) fn recall(runner: &Runner<'_>, path: &Path, options: &Options, case: &Case) -> Result<Option<Recalled>, Failure> {
    let Ok(schedule) = replay::read(path) else { return Ok(None) };
    let any_race_fails = options.races && Suppressions::of(case)?.is_empty();
    let failure = schedule.failure.as_ref().filter(|failure| failure.kind != FailureKind::StepLimit);
    let failure = failure.filter(|failure| failure.kind != FailureKind::DataRace || any_race_fails);
    let (Some(failure), Ok(setup)) = (failure, replay::setup(&schedule, path)) else { return Ok(None) };
    if setup.has(Feature::C11) && options.memory_model == MemoryModel::Sequential {
        return Ok(None);
    }
    let what = format!("{} at {}", failure.kind, failure.location);
    let allowed = |limit: MaxStall| limit.time().unwrap_or(Duration::MAX);
    if let Some(limit) = setup.habits().max_stall().filter(|&own| allowed(own) > allowed(options.max_stall)) {
        return Ok(Some(Recalled::BeyondStall { what, limit }));
    }
    let mut replayed = runner.search(&setup)?;
    replayed.found.failures.retain(is_failure);
    for found in &mut replayed.found.failures {
        (found.minimized, found.critical) = (setup.replay.clone(), failure.critical);
    }
    let (note, digest) = (path.with_extension("sought"), fnv1a(schedule.to_string().as_bytes()).to_string());
    if replayed.found.divergence.is_none() && !replayed.found.failures.is_empty() {
        let _ = std::fs::remove_file(note);
        return Ok(Some(Recalled::Replayed(replayed)));
    }
    if replayed.timed_out || std::fs::read_to_string(&note).is_ok_and(|noted| noted == digest) {
        return Ok(None);
    }
    // What runs have learned need not hold for the edited program, and may keep its timers from ending early.
    let mut learned = Learned::default();
    learned.add(setup.habits());
    let habits = setup.habits().without(learned).without(Feature::Coarse).stalling_for(options.max_stall).with(Request::Nearby);
    // A schedule that was too long to store has only its sampler.
    let Setup { replay, threads, races, .. } = setup;
    let nearby = runner.asking(Setup { replay, threads, races, ..runner.setup().by(Name::Pos).with(habits) });
    let near = nearby.within(runner.budget().share(Share::Nearby)).run()?;
    if !exploration::fails(&near) && !(options.stop)() {
        // Without it the search is only repeated.
        let _ = std::fs::write(note, digest);
    }
    Ok(Some(Recalled::Sought { what, near }))
}
