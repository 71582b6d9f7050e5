//! Judges a patch that someone else wrote, as atomfix judges its own. It must leave no failure at all.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use explorer::protocol::found::FoundFailure;
use explorer::protocol::habits::Feature;
use explorer::protocol::message::Message;
use explorer::protocol::setup::End;
use explorer::runner::watch::Explored;
use judge::{Refusal, Rule};
use model::memory::MemoryModel;
use model::report::{Build, FailureKind};
use report::bugs::{Bug, Shown};

use super::diff;
use super::reading::Basis;
use super::stage::{Failures, Opened, first_failure, first_with_races};
use super::stored::Stored;
use super::verify::{Author, Verifier, Version, too_brief};
use super::wording::verification;
use super::workspace::Overlay;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::settings::SearchSettings;
use crate::build::units::order_sites;
use crate::check::causes::Classes;
use crate::check::conclusion;
use crate::check::explanation::Explanation;
use crate::check::exploration::is_failure;
use crate::fix;
use crate::fix::memory_orders::Trials;
use crate::repair::rounds::Rounds;
use crate::repair::searches::Goal;

/// The verdict on a patch.
#[derive(Clone, Debug, Default)]
pub struct Judged {
    /// The rules that it breaks. It is verified if there are none.
    pub refusals: Vec<Refusal>,
    /// For a verified patch, what was checked.
    pub verification: Option<String>,
    /// What was covered beyond the search of the test, if the patch came so far.
    pub shown: Option<Shown>,
    /// The failure of the program without the patch, if one was found.
    pub bug: Option<Bug>,
    /// A failure of the program with the patch.
    pub left: Option<Bug>,
    /// Its schedule, which replays on the program once that is built with the patch.
    pub schedule: Option<PathBuf>,
    /// The files of the patch that the program is not compiled from.
    pub unused: Vec<PathBuf>,
}

/// Judges the unified diff in `file` against the program and the arguments of `test`. No source file is written.
pub fn try_patch(test: &fix::Options, file: &Path, observer: Observer<'_>) -> Result<Judged, Failure> {
    let settings = test.settings;
    let rounds = &Rounds::strict(settings, test.timeout, observer);
    let stored = Stored::new(test.arguments.clone(), test.timeout).searching(settings);
    let opened = Opened::new(&test.infer.program, &stored, observer)?;
    let (overlay, unused) = diff::applied(file, &opened.workspace)?;
    let conditions = rounds.conditions(&stored.arguments, &test.surroundings, test.timeout, test.stop);
    let mut verifier = Verifier { author: Author::Other, repairs: Vec::new(), ..opened.verifier(conditions) };
    let runner = conditions.runner(opened.subject.clone(), Build::Original)?;
    let judged = rounds.measure(&runner).and_then(|()| {
        let mut original = match first_with_races(rounds, &runner, settings.races)? {
            Some(racing) => racing,
            None => first_failure(&mut verifier, runner, Failures::Unknown, Goal::DataRacesToo)?,
        };
        search_weak(rounds, &mut original, settings.memory_model)?;
        observer(Event::Patching(&file.display().to_string()));
        if rounds.has_ended() { Ok(Judged::default()) } else { judge(&verifier, &original, overlay, settings) }
    });
    let late = || Judged { refusals: vec![Refusal::new(Rule::NotJudged, too_brief().message)], ..Judged::default() };
    Ok(Judged { unused, ..if rounds.has_ended() { late() } else { judged? } })
}

/// If a version has passed so far, a failure in the C11 memory model takes the place of its search.
fn search_weak(rounds: &Rounds<'_>, version: &mut Version<'_>, model: MemoryModel) -> Result<(), Failure> {
    if model != MemoryModel::Sequential
        && version.explored.found.failures.is_empty()
        && !order_sites(&version.runner.subject.linked)?.is_empty()
    {
        let weak = Trials::new(&version.runner, Classes::new(), rounds).failures()?;
        if !weak.found.failures.is_empty() {
            version.explored = weak;
        }
    }
    Ok(())
}

/// A data race is no failure by default. So one that only a memory order of the original allows does not count against the patch of a bug
/// in the sequential model. `passed` is the version's sequential search.
fn excuse_older_races(rounds: &Rounds<'_>, original: &Version<'_>, version: &mut Version<'_>, passed: Explored) -> Result<(), Failure> {
    let is_race = |found: &FoundFailure| found.kind == FailureKind::DataRace;
    if original.explored.has(Feature::C11) || !version.explored.has(Feature::C11) || !version.explored.found.failures.iter().all(is_race) {
        return Ok(());
    }
    let all_failures = |version: &Version<'_>| Trials::new(&version.runner, Classes::new(), rounds).all_failures();
    let (before, mut after) = (all_failures(original)?, all_failures(version)?);
    let known: BTreeSet<&str> = before.found.failures.iter().flat_map(too_weak).collect();
    let is_older =
        |found: &FoundFailure| is_race(found) && too_weak(found).next().is_some() && too_weak(found).all(|own| known.contains(own));
    after.found.failures.retain(|found| !is_older(found));
    version.explored = if after.found.failures.is_empty() { passed } else { after };
    Ok(())
}

/// The operations whose orders allow a data race. Each is named by its site, which is the same in both builds unless its function is edited.
fn too_weak(found: &FoundFailure) -> impl Iterator<Item = &str> {
    found.details.iter().filter_map(|message| if let Message::TooWeak(what) = message { Some(what.as_str()) } else { None })
}

fn judge<'a>(verifier: &Verifier<'a>, original: &Version<'a>, overlay: Overlay, settings: SearchSettings) -> Result<Judged, Failure> {
    let Some(found) = original.explored.found.failures.iter().min_by_key(|found| !is_failure(found)) else {
        let why =
            "cannot be verified, since exploration finds no failure without it; give a test that reaches the bug, or raise --max-schedules";
        return Ok(Judged { refusals: vec![Refusal::new(Rule::Failure, why)], ..Judged::default() });
    };
    let (rounds, explanation) = (verifier.conditions.rounds, Explanation::of(&original.runner, &original.explored, found));
    let basis = Basis::new(rounds, &original.runner, &original.overlay, &original.explored, &explanation)?;
    let mut bug = verifier.cause(original, &explanation)?;
    verifier.reader.add_uses(&original.runner, &explanation, &mut bug)?;
    let judged = Judged { bug: Some(bug), ..Judged::default() };
    let mut version = match verifier.searched(&basis, overlay, found.first)? {
        Ok(version) => version,
        Err(refusals) => return Ok(Judged { refusals, ..judged }),
    };
    if settings.races && version.goal != Goal::DataRacesToo && version.explored.found.failures.is_empty() {
        let budget = verifier.conditions.outlasting(found.first);
        version.explored = verifier.seek((&version.runner, &version.cuts), Goal::DataRacesToo, End::FirstFailure, budget)?;
        version.goal = Goal::DataRacesToo;
    }
    let sequential = version.explored.clone();
    search_weak(rounds, &mut version, settings.memory_model)?;
    if !settings.races {
        excuse_older_races(rounds, original, &mut version, sequential)?;
    }
    if let Some(left) = version.explored.found.failures.first() {
        let bug = verifier.cause(&version, &Explanation::of(&version.runner, &version.explored, left))?;
        let within = if version.explored.has(Feature::C11) { " in the C11 memory model" } else { "" };
        let message =
            format!("leaves a failure{within}: {} at {}: {}", bug.kind, bug.location, version.runner.sources().resolve(&left.message));
        let text = conclusion::schedule(&version.runner, &version.explored, left, &version.runner.sources()).to_string();
        let schedule = original.runner.subject.project.store_text("tried.schedule", &text)?;
        return Ok(Judged { refusals: vec![Refusal::new(Rule::Failure, message)], left: Some(bug), schedule: Some(schedule), ..judged });
    }
    let refusal = match verifier.is_thorough(&version.explored, found.first) {
        true => verifier.objection(&basis, &version, original)?,
        false => Some(too_brief()),
    };
    Ok(Judged {
        verification: refusal.is_none().then(|| verification(&version)),
        shown: Some(version.shown.take()),
        refusals: refusal.into_iter().collect(),
        ..judged
    })
}
