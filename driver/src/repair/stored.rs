//! Derives repairs from the failures that `check` and `test` have stored for a build, before its plan is inferred.
//!
//! A failing schedule interleaves many pairs of accesses, and only a search shows which of them matters. So the test is explored as at the
//! end of `profile`, until its repairs prevent every failure. If that search is too short to find a stored failure again, the `blame`
//! module derives an unverified repair from the stored schedule. Not handled: schedules of hardened builds, data races that cause no other
//! failure, and failures whose repair needs an ordering between threads or stronger memory orders.

use std::ffi::OsString;
use std::path::Path;
use std::time::{Duration, Instant};

use explorer::protocol::habits::{Feature, Habits};
use explorer::protocol::setup::End;
use explorer::runner::surroundings::Surroundings;
use explorer::runner::watch::Explored;
use model::report::{Build, FailureKind};
use model::schedule::Schedule;

use super::blame::{Blame, blame, blame_unfinished, is_excluded};
use super::differences::{is_difference, without_comparison};
use super::parts::{Part, parts_without_statistics};
use super::progress::State;
use super::rounds::Rounds;
use super::search::{Goal, Problem, Search};
use super::searches::Conditions;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer, without_warnings};
use crate::base::wording::pasted;
use crate::build::gated::Subject;
use crate::check::exploration::{is_failure, misses_store};
use crate::check::runner::Runner;
use crate::project::constraints::{Justified, Stored};
use crate::project::failures::StoredFailure;
use crate::project::{Project, profiles};
use crate::suite::with_fixtures;
use crate::{infer, replay};

/// The work of one exploration, at the prices of [`Rounds`], and its share of the time.
const WORK: Duration = Duration::from_secs(1);
const SHARE: Duration = Duration::from_secs(10);
/// The time for all searches of one test, and the builds between them.
const TIME: Duration = Duration::from_secs(120);

/// The result of [`repair_stored`].
#[derive(Clone, Debug, Default)]
pub struct Repaired {
    /// The constraints that were stored, and with which a search no longer finds their failures.
    pub added: Vec<Justified>,
    /// Those that were stored for a failure that only its own schedule shows. They exclude that schedule.
    pub unverified: Vec<Justified>,
    /// Those that were stored against a result which differs from that of plain runs, and may be right. Their locks can pause.
    pub precautions: Vec<Justified>,
    /// The failures that no repair excludes.
    pub left: Vec<String>,
}

impl Repaired {
    fn add(&mut self, entry: Stored) {
        match entry {
            Stored { precaution: true, .. } => self.precautions.push(entry.into()),
            Stored { unverified: true, .. } => self.unverified.push(entry.into()),
            _ => self.added.push(entry.into()),
        }
    }
}

/// The stored failures of one way to run the program.
struct Test {
    surroundings: Surroundings,
    arguments: Vec<OsString>,
    failures: Vec<(StoredFailure, Schedule)>,
}

/// Stores a constraint for each failure that a stored schedule of the program shows, or one of a program whose profile the
/// options name. This runs the program, once for each new failure and profile. Trouble with that is an error, and the next call tries again.
///
/// `stop` is polled; `true` ends the searches and keeps what they have shown.
pub fn repair_stored(options: &infer::Options, stop: fn() -> bool, observer: Observer<'_>) -> Result<Repaired, Failure> {
    repair_each(options, stop, observer, &Err)
}

/// The same for a command that writes no plan. Trouble with one test is a warning, and the others go on.
pub(crate) fn repair_stored_or_warn(options: &infer::Options, stop: fn() -> bool, observer: Observer<'_>) -> Result<Repaired, Failure> {
    repair_each(options, stop, observer, &|failure| {
        observer(Event::Warning(&failure.what));
        Ok(())
    })
}

fn repair_each(
    options: &infer::Options,
    stop: fn() -> bool,
    observer: Observer<'_>,
    trouble: &dyn Fn(Failure) -> Result<(), Failure>,
) -> Result<Repaired, Failure> {
    let (own, mut done) = (Project::open(&options.program, observer)?, Repaired::default());
    let others = profiles::owners(&own, &options.profiles).into_iter().filter(|other| other.program.is_file());
    let others = others.map(|other| (infer::Options { config: options.config.clone(), ..infer::Options::new(&other.program) }, other));
    for (options, project) in others.chain([(options.clone(), own)]) {
        let has_profile = !options.paper && (project.is_profiled() || !options.profiles.is_empty());
        let tests = if has_profile { tests(&project, observer) } else { Ok(Vec::new()) };
        for test in tests.or_else(|failure| trouble(failure).map(|()| Vec::new()))?.iter().take_while(|_| !stop()) {
            let work = || repair(&options, test, stop, observer, &mut done);
            let repaired = with_fixtures((&options.program, &test.arguments), stop, observer, work).flatten();
            repaired.or_else(|failure| trouble(underived(&test.failures[0].0.path, failure)))?;
        }
    }
    Ok(done)
}

fn underived(schedule: &Path, Failure { cause, what, next }: Failure) -> Failure {
    let own = format!("to go on without its repair, delete {}", pasted(schedule));
    let next = if next.is_empty() { own } else { format!("{next}\n  help: {own}") };
    Failure { cause, what: format!("{}: no repair was derived from it: {what}", schedule.display()), next }
}

/// The new failures of this build that a lock might exclude, and that no constraint was stored for.
fn tests(project: &Project, observer: Observer<'_>) -> Result<Vec<Test>, Failure> {
    let class = |schedule: &Schedule| {
        schedule
            .failure
            .as_ref()
            .map(|failure| (schedule.build.clone(), schedule.arguments.clone(), failure.kind, failure.location.clone()))
    };
    let justifications = project.fixed_failures().into_iter().filter_map(|path| replay::read(&path).ok());
    let (known, mut tests): (Vec<_>, Vec<Test>) = (justifications.map(|schedule| class(&schedule)).collect(), Vec::new());
    for stored in project.new_failures() {
        let schedule = replay::read(&stored.path).map_err(|failure| underived(&stored.path, failure))?;
        let is_harm =
            schedule.failure.as_ref().is_some_and(|failure| !matches!(failure.kind, FailureKind::StepLimit | FailureKind::DataRace));
        if !is_harm || known.contains(&class(&schedule)) {
            continue;
        }
        let arguments: Vec<OsString> = schedule.arguments.iter().map(OsString::from).collect();
        let subject = Subject::open(&project.program, &arguments, &|_| ()).map_err(|failure| underived(&stored.path, failure))?;
        if subject.plan.is_some() || subject.identity(Build::Original) != schedule.build {
            continue;
        }
        let Some(surroundings) = stored.surroundings.clone() else {
            let (path, program) = (stored.path.display(), pasted(&project.program));
            observer(Event::Warning(&format!(
                "{path}: no repair was derived from it, since it does not record how to start its test\n  \
                 help: run `atomfix test` on {program} again"
            )));
            continue;
        };
        match tests.iter_mut().find(|test| test.surroundings == surroundings && test.arguments == arguments) {
            Some(test) => test.failures.push((stored, schedule)),
            None => tests.push(Test { surroundings, arguments, failures: vec![(stored, schedule)] }),
        }
    }
    Ok(tests)
}

fn repair(options: &infer::Options, test: &Test, stop: fn() -> bool, observer: Observer<'_>, done: &mut Repaired) -> Result<(), Failure> {
    // Inference gives the warnings about these files.
    let quiet = &without_warnings(observer);
    let absolute = test.surroundings.folder.as_ref().and_then(|_| std::path::absolute(&options.program).ok());
    let program = absolute.as_ref().unwrap_or(&options.program);
    let subject = Subject::open(program, &test.arguments, quiet)?;
    let parts = parts_without_statistics(&subject, options, quiet)?;
    if parts.iter().any(|part| part.inputs.paper) {
        return Ok(());
    }
    subject.gated(Build::Original, quiet)?;
    // A search of a server first tries all requests that have failed, which its round does not count.
    let work = if crate::base::starts::recording(&test.arguments).is_some() { Duration::ZERO } else { WORK };
    let rounds = &Rounds::of(work, SHARE, Instant::now() + TIME, quiet);
    let conditions = rounds.conditions(&test.arguments, &test.surroundings, SHARE, stop);
    let (original, mut seen, mut replayed) = (conditions.runner(subject, Build::Original)?, Vec::new(), Vec::new());
    for (stored, schedule) in &test.failures {
        match reproduce(&original, schedule, &stored.path)? {
            Some(again) => {
                seen.push(stored);
                replayed.extend(Some(again).filter(|again| !again.has(Feature::C11) || !misses_store(&again.found.failures[0])));
            }
            None => observer(Event::Warning(&format!(
                "{}: no repair was derived from it, since it does not fail here\n  \
                 help: use the folder and the input with which it was found, or delete it",
                stored.path.display()
            ))),
        }
    }
    // One bug often fails several tests. A repair that a search has just verified needs no further search.
    let mut is_open = !replayed.is_empty() && done.added.is_empty() && done.precautions.is_empty();
    for replayed in &replayed {
        is_open = is_open || !is_excluded(&original, &parts, replayed)?;
    }
    if is_open {
        // Real failures come first, or a precaution against a difference could hide one that needs a repair.
        let (differences, failures): (Vec<_>, Vec<_>) =
            replayed.into_iter().partition(|one| is_difference(one.found.failures[0].kind, &test.surroundings));
        let uncompared = without_comparison(&test.surroundings);
        let surroundings = uncompared.as_ref().unwrap_or(&test.surroundings);
        exclude(Conditions { surroundings, ..conditions }, &original.inside(surroundings.clone()), &parts, &failures, done)?;
        let is_repaired = |one: &Explored| is_excluded(&original, &parts, one).unwrap_or(false);
        // A server's search tries only the requests that have failed.
        if uncompared.is_some() && !(original.has_clients() && differences.iter().all(is_repaired)) {
            let mut parts = parts_without_statistics(&original.subject, options, quiet)?;
            parts.iter_mut().for_each(|part| part.inputs.keep_precautions_on());
            exclude(conditions, &original, &parts, &differences, done)?;
        }
    }
    if rounds.has_timed_out() {
        observer(Event::Warning("a search for the repair of a stored failure hit its time limit; `atomfix fix` searches for longer"));
    }
    seen.into_iter().filter(|_| !stop()).try_for_each(|stored| original.subject.project.mark_seen(stored))
}

/// An execution that fails as its schedule says, with that failure alone.
fn reproduce(original: &Runner<'_>, schedule: &Schedule, path: &Path) -> Result<Option<Explored>, Failure> {
    let (setup, recorded) = (replay::setup(schedule, path)?, schedule.failure.as_ref());
    let mut replayed = original.search(&setup)?;
    replayed.found.failures.retain(|found| recorded.is_some_and(|recorded| recorded.kind == found.kind));
    let Some(found) = replayed.found.failures.first_mut().filter(|_| replayed.found.divergence.is_none()) else { return Ok(None) };
    (found.minimized, found.critical) = (setup.replay, recorded.and_then(|recorded| recorded.critical));
    Ok(Some(replayed))
}

/// Stores the constraints that exclude these failures.
fn exclude(
    conditions: Conditions<'_>,
    original: &Runner<'_>,
    parts: &[Part],
    replayed: &[Explored],
    done: &mut Repaired,
) -> Result<(), Failure> {
    let (rounds, output) = (conditions.rounds, &*original.subject.program);
    rounds.measure(original)?;
    rounds.samples_steps.set(!replayed.is_empty() && replayed.iter().all(|one| one.has(Habits::SAMPLED_STEPS)));
    let before = rounds.search(original, End::Strategy, rounds.round())?;
    let mut search = Search::new(Problem { goal: Goal::Atomicity, parts, original, conditions, before: (&before, &[]), output });
    let mut searched: Vec<String> =
        before.found.failures.iter().filter(|found| is_failure(found)).map(|found| search.title(found)).collect();
    if !searched.is_empty() {
        let State { added, build: best } = search.repair_and_store()?;
        searched.extend(best.failures().map(|found| search.title(found)).chain(added.iter().map(|added| added.entry.failure.clone())));
        let mut left: Vec<String> = best.failures().map(|found| search.title(found)).filter(|title| !done.left.contains(title)).collect();
        added.into_iter().map(|added| added.entry).chain(blame_unfinished(&search, &mut left)?).for_each(|entry| done.add(entry));
        done.left.extend(left);
    }
    for replayed in replayed {
        let title = search.title(&replayed.found.failures[0]);
        if !searched.contains(&title) {
            match blame(original, parts, replayed, &title)? {
                Blame::Stored(entry) => done.add(entry),
                Blame::Repaired => {}
                Blame::NoPair => done.left.push(title),
            }
        }
    }
    Ok(())
}
