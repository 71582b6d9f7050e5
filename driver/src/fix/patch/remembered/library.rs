//! Patches a library under the tests whose failures led to its repairs, since it cannot run by itself.
//!
//! Each test gets the search of a program, on the sources as the earlier tests' patches leave them. A repair that follows from a rule or
//! from the profile alone has no such test, and gets no patch.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use explorer::runner::surroundings::Surroundings;
use inference::overlap::Rules;
use model::report::{Build, FailureKind};
use report::bugs::Bug;

use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::base::starts::without_overlap;
use crate::base::wording::pasted;
use crate::build::extracted::extracted;
use crate::build::gated::Subject;
use crate::build::witnessed::located;
use crate::fix::patch::search::{have_one_cause, in_order};
use crate::fix::patch::stage::{Failures, Opened, Options, first_failure};
use crate::fix::patch::stored::Stored;
use crate::fix::patch::workspace::{Overlay, Warnings};
use crate::project::promises::Promises;
use crate::project::settings::Settings;
use crate::repair::rounds::Rounds;
use crate::repair::searches::Goal;
use crate::suite::with_fixtures;
use crate::{fix, replay};

/// A way to start a program in which the library has failed.
pub(super) struct Test {
    program: PathBuf,
    arguments: Vec<OsString>,
    surroundings: Surroundings,
    /// Of that failure.
    kind: String,
    location: String,
}

/// Those of its constraints, and of its witnesses. A constraint that is a precaution has none, since its failure need not be a bug.
pub(super) fn tests(library: &Subject) -> Result<Vec<Test>, Failure> {
    let (project, mut tests) = (&library.project, Vec::new());
    for constraint in project.constraints()?.into_iter().filter(|constraint| !constraint.precaution) {
        let Ok(schedule) = replay::read(&project.folder.join(&constraint.schedule)) else { continue };
        tests.extend(schedule.failure.map(|failure| Test {
            program: schedule.program.into(),
            arguments: schedule.arguments.into_iter().map(OsString::from).collect(),
            surroundings: Surroundings::default(),
            kind: failure.kind.to_string(),
            location: failure.location,
        }));
    }
    let code = extracted(project, std::slice::from_ref(library.own()), &|_| ())?;
    let promises = Promises::of(&Settings::find(None, &project.program)?);
    for own in project.overlapped_tests() {
        let is_allowed = !promises.forbid(own.witness.functions.each_ref().map(String::as_str));
        if is_allowed && !located(&code, [&own.witness]).is_empty() {
            let surroundings = Surroundings::of(Some(own.folder.into()), own.variables);
            tests.push(Test { program: own.program.into(), arguments: own.arguments, surroundings, kind: own.kind, location: own.line });
        }
    }
    let mut seen = std::collections::BTreeSet::new();
    tests.retain(|test| seen.insert((test.program.clone(), test.arguments.clone())));
    Ok(tests)
}

/// The bugs that its tests show: those with a patch in the order in which they apply, and then the others.
pub(super) fn search(options: &Options, library: &Subject, observer: Observer<'_>) -> Result<Vec<Bug>, Failure> {
    let (tests, name) = (tests(library)?, pasted(&options.program));
    if tests.is_empty() {
        return Err(Failure::usage(
            format!("{}: no patch was written, since no failing test of this library is known to verify one", options.program.display()),
            format!("run `atomfix profile` on its tests again, or `atomfix fix {name} --patch FILE -- TEST ARGS`"),
        ));
    }
    let (timeout, started) = (options.timeout.unwrap_or(fix::Options::TIMEOUT), Instant::now());
    let (mut patched, mut open, mut overlay) = (Vec::new(), Vec::<Bug>::new(), Overlay::new());
    for test in &tests {
        let left = timeout.saturating_sub(started.elapsed());
        let work = || search_under(test, (library, &overlay), options, left, observer);
        let bugs = match left.is_zero() || (options.stop)() {
            true => Err(Failure::usage("the search ended before its turn", "apply the other patches, and profile the tests again")),
            false => with_fixtures((&test.program, without_overlap(&test.arguments)), options.stop, observer, work).flatten(),
        };
        for bug in bugs.unwrap_or_else(|failure| vec![unpatched(test, &failure)]) {
            if let Some(patch) = &bug.patch {
                overlay.extend(patch.changes.iter().map(|change| (change.path.clone(), change.new.clone())));
                open.retain(|earlier| earlier.accesses.is_empty() || !have_one_cause(earlier, &bug));
                patched.push(bug);
            } else if bug.accesses.is_empty() || !open.iter().any(|earlier| have_one_cause(earlier, &bug)) {
                open.push(bug);
            }
        }
    }
    Ok(in_order(patched, open))
}

/// The bugs that one test shows in the library with an overlay.
fn search_under(
    test: &Test,
    (library, overlay): (&Subject, &Overlay),
    options: &Options,
    timeout: Duration,
    observer: Observer<'_>,
) -> Result<Vec<Bug>, Failure> {
    let unfit = |what: &str| {
        let help = format!("profile the tests again, or run `atomfix fix {} --patch FILE -- TEST ARGS`", pasted(&options.program));
        Failure::usage(format!("{}: {what}", test.program.display()), help)
    };
    let stored = options.settings.into_iter().fold(Stored::new(test.arguments.clone(), timeout), Stored::searching);
    let opened = Opened::new(&test.program, &stored, observer)?;
    if opened.subject.linked.iter().all(|linked| linked.capture.build != library.own().capture.build) {
        return Err(unfit("it does not load this build of the library"));
    }
    let subject = match overlay.is_empty() {
        true => opened.subject.clone(),
        false => opened.workspace.compile(overlay, Warnings::Own)?.map_err(|why| unfit(&format!("an earlier patch {why}")))?,
    };
    let rounds = &Rounds::new(stored.settings(), timeout, observer);
    let conditions = rounds.conditions(&stored.arguments, &test.surroundings, timeout, options.stop);
    let (mut verifier, runner) = (opened.verifier(conditions), conditions.runner(subject, Build::Original)?);
    rounds.measure(&runner)?;
    let otherwise = if test.kind == FailureKind::DataRace.to_string() { Goal::DataRacesToo } else { Goal::Failures };
    // A race is seldom joined by another failure, and an earlier patch has often removed this one.
    let failures = if overlay.is_empty() && otherwise == Goal::Failures { Failures::Found } else { Failures::NotFound };
    let mut version = first_failure(&mut verifier, runner, failures, otherwise)?;
    version.overlay.clone_from(overlay);
    if overlay.is_empty() && version.explored.found.failures.is_empty() {
        return Err(unfit("this search did not reproduce the failure"));
    }
    verifier.patches(version)
}

fn unpatched(test: &Test, failure: &Failure) -> Bug {
    Bug { kind: test.kind.clone(), location: test.location.clone(), reasons: vec![failure.to_string()], ..Bug::default() }
}
