//! Patches the repairs of a hotfix one after another. The load passes only with all that it needs, so it verifies them together.

use std::path::Path;

use inference::load::causes::Cause;
use model::conflict::Conflict;
use model::report::FailureKind;
use profiler::run::Ending;
use proposer::Code;
use proposer::load::{Proposed, propose};
use report::bugs::{Bug, Diagnosed, Verdict, Verified};

use super::evidence;
use super::trial::{Accepted, Edits, Original, Trials};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::wording::readable;
use crate::build::gated::Subject;
use crate::fix::load::{self, Hotfix, Load};
use crate::fix::patch::candidates::MOST_COMPILED;
use crate::fix::patch::diff;
use crate::fix::patch::reading::Reader;
use crate::fix::patch::search::{OUT_OF_TIME, unexplained, with_lines_to_look_at};
use crate::fix::patch::stage::{Options, write_bugs};
use crate::fix::patch::stored::Stored;
use crate::fix::patch::tried::Judged;
use crate::fix::patch::verify::Author;
use crate::fix::patch::workspace::Overlay;

/// The patches so far, and the conflicts of their bugs.
#[derive(Default)]
struct Patched {
    overlay: Overlay,
    conflicts: Vec<Conflict>,
    accepted: Option<Accepted>,
}

/// Searches a hotfix in half of the load's time, and then writes its repairs as source patches.
pub fn patch_under_load(load: &mut Load, output: &Path, observer: Observer<'_>) -> Result<(Hotfix, Diagnosed), Failure> {
    let end = load.runner.deadline.replace(load.runner.deadline.get() - load.runner.time_left() / 2);
    let hotfix = load::repair(load, observer)?;
    load.runner.deadline.set(end);
    let has_passed = hotfix.verdict() <= load::Verdict::TooFewRuns;
    let mut bugs = if has_passed && !load.runner.is_over() { search(load, observer)? } else { Vec::new() };
    if bugs.is_empty() {
        let why = match () {
            () if hotfix.was_stopped => OUT_OF_TIME,
            () if has_passed => "its repair comes from exploration; pass --max-schedules to explore for a patch too",
            () => "no lock made the load pass; give a shorter test, or pass --max-schedules to explore this one",
        };
        bugs.push(with_lines_to_look_at(new_bug(load), Some(why)));
    }
    let options = &load.options;
    let stored = Stored { bugs, is_of_load: true, ..Stored::new(options.arguments.clone(), options.timeout) };
    if !(options.stop)() {
        stored.write(&Subject::open_any(&options.infer.program, &[], observer)?)?;
    }
    Ok((hotfix, write_bugs(&Options::new(&options.infer.program, output), stored.bugs, observer)?))
}

/// Judges the unified diff in `file`. No source file is written.
pub fn try_under_load(load: &Load, file: &Path, observer: Observer<'_>) -> Result<Judged, Failure> {
    let (original, causes) = (&Original::open(load, observer)?, evidence::of_load(load)?);
    let (overlay, unused) = diff::applied(file, &original.workspace)?;
    let trials = Trials { load, original, ran: &causes.ran, reader: Reader::new(&original.workspace), author: Author::Other, observer };
    let judged = Judged { bug: Some(new_bug(load)), unused, ..Judged::default() };
    Ok(match trials.judge(&overlay, &causes.conflicts, Edits::Complete)? {
        Ok(Accepted { verification, shown, .. }) => Judged { verification, shown: Some(shown), ..judged },
        Err(refusals) => Judged { refusals, ..judged },
    })
}

fn new_bug(load: &Load) -> Bug {
    let kind = match load.original.failure() {
        Some(Ending::Signal(libc::SIGABRT)) => FailureKind::Assert,
        Some(Ending::Signal(_)) => FailureKind::Signal,
        Some(Ending::TimedOut) => FailureKind::Livelock,
        _ => FailureKind::ExitStatus,
    };
    Bug { kind: kind.to_string(), ..unexplained() }
}

/// The bugs with a patch in the order in which they apply, and then the others.
fn search(load: &Load, observer: Observer<'_>) -> Result<Vec<Bug>, Failure> {
    let (original, causes) = (&Original::open(load, observer)?, evidence::of_load(load)?);
    let trials = Trials { load, original, ran: &causes.ran, reader: Reader::new(&original.workspace), author: Author::Atomfix, observer };
    let (mut patched, mut bugs) = (Patched::default(), Vec::new());
    for (n, cause) in causes.bugs.iter().enumerate() {
        bugs.push(patch(&trials, &mut patched, cause, if n + 1 == causes.bugs.len() { Edits::Complete } else { Edits::Partial })?);
    }
    let verdict = match patched.accepted {
        // The hotfix locks every race that it sees, and the last one may be harmless.
        Some(Accepted { verification: None, .. }) => trials.judge(&patched.overlay, &patched.conflicts, Edits::Complete)?,
        accepted => accepted.ok_or(Vec::new()),
    };
    let count = bugs.iter().filter(|bug| bug.patch.is_some()).count();
    let together = if count > 1 { format!(" All {count} patches were verified together.") } else { String::new() };
    for bug in &mut bugs {
        match (&mut bug.patch, &verdict) {
            (Some(patch), Ok(Accepted { verification, shown, .. })) => {
                (patch.verification, patch.shown) = (verification.clone().unwrap_or_default() + &together, Some(shown.clone()));
            }
            (Some(_), Err(refusals)) => {
                bug.patch = None;
                bug.candidates.last_mut().into_iter().for_each(|last| last.refusals.clone_from(refusals));
            }
            (None, _) => {}
        }
    }
    let (done, open): (Vec<Bug>, _) = bugs.into_iter().partition(|bug| bug.patch.is_some());
    let open = open.into_iter().map(|bug| with_lines_to_look_at(bug, load.runner.is_over().then_some(OUT_OF_TIME)));
    Ok(done.into_iter().chain(open).collect())
}

/// Adds the first candidate for a bug that is not refused.
fn patch(trials: &Trials<'_>, patched: &mut Patched, cause: &Cause, edits: Edits) -> Result<Bug, Failure> {
    let (Proposed { accesses, candidates, reasons }, mut bug) = (proposed(trials, patched, cause)?, new_bug(trials.load));
    accesses.first().into_iter().for_each(|access| bug.location.clone_from(&access.stack[0].place));
    (bug.accesses, bug.reasons, bug.uses) = (accesses, reasons, trials.reader.uses(&trials.basis(&cause.conflicts))?);
    let conflicts = [&patched.conflicts[..], &cause.conflicts].concat();
    for candidate in candidates.into_iter().take(MOST_COMPILED).take_while(|_| !trials.load.runner.is_over()) {
        (trials.observer)(Event::Patching(&candidate.title));
        let mut overlay = patched.overlay.clone();
        overlay.extend(candidate.changes.iter().map(|change| (change.path.clone(), change.new.clone())));
        let mut verdict = Verdict { title: candidate.title.clone(), refusals: Vec::new(), changes: candidate.changes.clone() };
        let accepted = trials.judge(&overlay, &conflicts, edits)?.map_err(|refusals| verdict.refusals = refusals).ok();
        bug.candidates.push(verdict);
        if accepted.is_some() {
            let patch = Verified {
                title: candidate.title,
                paragraphs: vec![candidate.explanation],
                changes: candidate.changes,
                ..Verified::default()
            };
            (bug.patch, bug.reasons, *patched) = (Some(patch), Vec::new(), Patched { overlay, conflicts, accepted });
            break;
        }
    }
    Ok(bug)
}

fn proposed(trials: &Trials<'_>, patched: &Patched, cause: &Cause) -> Result<Proposed, Failure> {
    (trials.observer)(Event::Proposing);
    let Original { program: unedited, workspace, .. } = trials.original;
    let program = patched.accepted.as_ref().map_or(unedited, |accepted| &accepted.program);
    let Some(repair) = evidence::repair([unedited, program], cause, trials.ran) else {
        let reasons = vec!["another patch edits its functions; apply that, and run `atomfix fix` again".to_owned()];
        return Ok(Proposed { accesses: Vec::new(), candidates: Vec::new(), reasons });
    };
    let declarations = workspace.declarations(&patched.overlay)?;
    let facts = declarations.clone();
    let sources = workspace.sources(&patched.overlay)?.with_facts(move |path| facts.of_file(path));
    // The likeliest are written first, and most of the time is kept for judging them.
    let kept = trials.load.runner.time_left() * 2 / 3;
    let proposed = propose(&Code::new(program, &sources, readable), &repair, &|| trials.load.runner.time_left() <= kept);
    declarations.failure().map_or(Ok(proposed), Err)
}
