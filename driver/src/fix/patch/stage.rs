//! Patching from start to end: find the failure again, search, store the result, and write it.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use explorer::protocol::habits::Feature;
use explorer::protocol::setup::End;
use explorer::runner::surroundings::Surroundings;
use model::evidence::Evidence;
use model::memory::MemoryModel;
use model::plan::{Class, Lock, Plan, Risk};
use model::report::Build;
use report::bugs::{Bug, Diagnosed};

use super::memory_orders;
use super::reading::Reader;
use super::search::{OUT_OF_TIME, have_one_cause, unexplained, with_lines_to_look_at};
use super::stored::{Stored, known};
use super::verify::{Author, Verifier, Version, is_impatient};
use super::workspace::{Overlay, Workspace};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input::{self, root};
use crate::base::parallel::processors;
use crate::base::settings::SearchSettings;
use crate::build::gated::Subject;
use crate::build::reliance::is_of_discipline;
use crate::build::units::own_version;
use crate::check::explanation::Explanation;
use crate::check::exploration::{fails, without_cuts};
use crate::check::runner::Runner;
use crate::check::{CheckedBuild, summary};
use crate::fix;
use crate::fix::session::hardened_already;
use crate::fix::stage::Fixed;
use crate::infer;
use crate::project::Project;
use crate::project::captured::refuse_unwritable;
use crate::repair::parts::for_library;
use crate::repair::rounds::Rounds;
use crate::repair::searches::{Conditions, Goal};

/// The search for a first failure is so many times as long as the others.
const FIRST_ROUNDS: u64 = 6;
/// So many bugs of `fix` are explained.
const MOST_EXPLAINED: usize = 3;

/// The options of [`patch()`](super::patch()).
#[derive(Clone, Debug)]
pub struct Options {
    /// The program or shared library, original or hardened.
    pub program: PathBuf,
    /// The file to write. If there is no patch, an existing one stays as it is.
    pub output: PathBuf,
    /// Polled during the search; `true` ends it and keeps the patches that were verified.
    pub stop: fn() -> bool,
    /// Nothing runs after this time. By default it is the timeout of the last `fix`.
    pub timeout: Option<Duration>,
    /// Those of the searches. By default they are those of the last search for patches, in the default memory model.
    pub settings: Option<SearchSettings>,
    /// The folder, variables and sandbox of a program. The tests of a library have their own.
    pub surroundings: Surroundings,
}

impl Options {
    /// The defaults of `atomfix report PROGRAM -o OUTPUT --format patch`.
    pub fn new(program: impl Into<PathBuf>, output: impl Into<PathBuf>) -> Self {
        Self {
            program: program.into(),
            output: output.into(),
            stop: || false,
            timeout: None,
            settings: None,
            surroundings: Surroundings::default(),
        }
    }

    /// Those that go on from a `fix`, with this much time.
    pub fn after(test: &fix::Options, output: &Path, timeout: Duration) -> Self {
        let (settings, surroundings) = (Some(test.settings), test.surroundings.clone());
        Self { stop: test.stop, timeout: Some(timeout), settings, surroundings, ..Self::new(&test.infer.program, output) }
    }
}

/// As [`patch()`](super::patch()) without an earlier `fix`, and without a hardened program: the arguments and the timeout are those of `test`.
///
/// The program is profiled first if it has no profile, since a plan says where to look and which data races to count.
pub fn find_and_patch(test: &fix::Options, output: &Path, observer: Observer<'_>) -> Result<Diagnosed, Failure> {
    let options = Options::after(test, output, test.timeout);
    let (started, named) = (Instant::now(), open(&options, observer)?);
    if named.own().capture.record.hardened.is_some() {
        return Err(hardened_already(&named.program, &named.project.program));
    }
    if let Err(failure) = plan(test, &named, observer) {
        match named.project.is_profiled() || (test.stop)() {
            true => return Err(failure),
            false => observer(Event::Warning(&format!("there is no profile, so patches follow from exploration alone: {}", failure.what))),
        }
    }
    let earlier = Stored::read(&named).filter(|earlier| earlier.arguments == test.arguments && !earlier.is_of_load);
    let stored = earlier.unwrap_or_else(|| Stored::new(test.arguments.clone(), test.timeout));
    let stored = Stored { timeout: test.timeout, ..stored.searching(test.settings) };
    let options = Options { timeout: Some(test.timeout.saturating_sub(started.elapsed())), ..options };
    write(&options, &named, stored, Failures::Unknown, observer)
}

/// What earlier commands know of a program's failures.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Failures {
    /// They have searched, and found one.
    Found,
    /// They have found none.
    NotFound,
    Unknown,
}

pub(super) fn open(options: &Options, observer: Observer<'_>) -> Result<Subject, Failure> {
    refuse_output(&options.program, &options.output)?;
    Subject::open_any(&options.program, &[], observer)
}

/// Infers the plans of a program and of its profiled libraries.
fn plan(test: &fix::Options, named: &Subject, observer: Observer<'_>) -> Result<(), Failure> {
    test.profile_unless_known(&named.project, named, &test.arguments, observer)?;
    for library in named.linked.iter().filter(|linked| linked.is_library() && linked.capture.record.hardened.is_none()) {
        if Project::of(&library.path).profile_path().exists() {
            infer(&for_library(&test.infer, library), observer)?;
        }
    }
    infer(&test.infer, observer).map(drop)
}

/// Searches unless every stored bug has a patch that still applies, and writes the patches.
pub(super) fn write(
    options: &Options,
    named: &Subject,
    mut stored: Stored,
    failures: Failures,
    observer: Observer<'_>,
) -> Result<Diagnosed, Failure> {
    if !stored.is_complete() {
        (stored.bugs, stored.judged_by) = (search(options, &stored, failures, observer)?, own_version());
        if !(options.stop)() {
            stored.write(named)?;
        }
    }
    write_bugs(options, stored.bugs, observer)
}

pub(super) fn write_bugs(options: &Options, bugs: Vec<Bug>, observer: Observer<'_>) -> Result<Diagnosed, Failure> {
    let files = edited_files(&bugs);
    for file in files.iter().filter(|file| fs::metadata(file).is_ok_and(|file| file.permissions().readonly())) {
        observer(Event::Warning(&format!("{}: read-only; make it writable before you apply the patch", file.display())));
    }
    let diagnosed = Diagnosed { root: root(&files), bugs, ..Diagnosed::default() };
    let patch = diagnosed.patch_file();
    // The file may be an earlier patch that the user has edited.
    if !patch.is_empty() || !options.output.exists() {
        input::write(&options.output, &proposer::change::encode(&patch))?;
    }
    Ok(diagnosed)
}

fn edited_files(bugs: &[Bug]) -> Vec<&Path> {
    let changes = bugs.iter().flat_map(|bug| &bug.patch).flat_map(|patch| &patch.changes);
    changes.map(|change| Path::new(&change.path)).collect::<BTreeSet<_>>().into_iter().collect()
}

/// The bugs of a program that the last `fix` explained or patched. It has none if they cannot be read.
#[must_use]
pub fn diagnosed(program: &Path) -> Diagnosed {
    let bugs = Subject::open_any(program, &[], &|_| ()).map(|subject| known(&subject)).unwrap_or_default();
    Diagnosed { root: root(&edited_files(&bugs)), bugs, ..Diagnosed::default() }
}

/// Stores the arguments of a `fix` and the causes of its failures, for [`patch()`](super::patch()) and for reports. An error is only a warning.
pub fn remember(options: &fix::Options, fixed: &Fixed, observer: Observer<'_>) {
    let remembered = || {
        let arguments = options.test_arguments()?;
        let (mut stored, subject) = (Stored::new(arguments, options.timeout), Subject::open_any(&options.infer.program, &[], observer)?);
        if Stored::read(&subject).is_some_and(|earlier| earlier.arguments == stored.arguments && earlier.is_complete()) {
            return Ok(());
        }
        stored.write(&subject)?;
        if !fixed.before.explored.found.failures.is_empty() && !fixed.before.explored.has(Feature::C11) {
            stored.bugs = explain(options, &stored, &fixed.before, observer)?;
        }
        stored.write(&subject)
    };
    if let Err(failure) = remembered() {
        observer(Event::Warning(&format!("reports will not show the causes of the failures: {failure}")));
    }
}

/// Refuses to write a patch where it could not be written, or over the program or a source file.
pub fn refuse_output(program: &Path, output: &Path) -> Result<(), Failure> {
    refuse_unwritable(output)?;
    let Ok(existing) = output.canonicalize() else { return Ok(()) };
    if program.canonicalize().is_ok_and(|program| program == existing) {
        return Err(Failure::usage(
            format!("{}: the patch would overwrite the program or its source", output.display()),
            "choose another name",
        ));
    }
    Ok(())
}

/// Where `fix` can put the repaired program if only a patch is wanted.
pub fn spare_output(program: &Path) -> Result<PathBuf, Failure> {
    Ok(Project::open(program, &|_| ())?.subfolder("build")?.join("fixed"))
}

/// A program without its injected locks, and what a search needs to know about it.
pub(super) struct Opened {
    pub(super) subject: Subject,
    plans: Vec<Plan>,
    pub(super) workspace: Workspace,
}

impl Opened {
    pub(super) fn new(program: &Path, stored: &Stored, observer: Observer<'_>) -> Result<Self, Failure> {
        observer(Event::Reading);
        let mut subject = Subject::open(program, &stored.arguments, observer)?;
        // A plan only says where to look first, so one that cannot be read is no loss.
        let plans = subject
            .linked
            .iter()
            .map(|linked| (Project::of(&linked.path), &linked.capture.build))
            .filter_map(|(project, build)| Some(project.read_plan(&project.plan_path(), build).ok()?.0));
        let plans = plans.collect::<Vec<_>>().into_iter().chain(subject.plan.take()).collect();
        subject.program.clone_from(&subject.project.program);
        let workspace = Workspace::open(&subject, &subject.extracted(observer)?, stored.settings().jobs.unwrap_or_else(processors))?;
        Ok(Self { subject, plans, workspace })
    }

    pub(super) fn verifier<'a>(&'a self, conditions: Conditions<'a>) -> Verifier<'a> {
        // A break of the locking discipline is tried only if the failure involves it, and that is a witness.
        let suspects = self.plans.iter().flat_map(|plan| {
            let is_guard = |lock: &Lock| lock.evidence.iter().copied().any(Evidence::is_of_guard);
            let precautions = plan.of_class(Class::Precaution).filter(move |lock| is_of_discipline(lock) || is_guard(lock));
            precautions.chain(plan.of_class(Class::Repair))
        });
        let (workspace, repairs) = (&self.workspace, suspects.collect());
        Verifier { workspace, reader: Reader::new(workspace), author: Author::Atomfix, conditions, goal: Goal::Failures, repairs }
    }
}

fn search(options: &Options, stored: &Stored, failures: Failures, observer: Observer<'_>) -> Result<Vec<Bug>, Failure> {
    let rounds = &Rounds::strict(stored.settings(), options.timeout.unwrap_or(stored.timeout), observer);
    match search_within(rounds, options, stored, failures, observer) {
        Ok(bugs) if !bugs.is_empty() => Ok(bugs),
        // Runs were cut off, so neither an error nor the lack of a failure means anything.
        _ if rounds.has_ended() => Ok(vec![with_lines_to_look_at(unexplained(), Some(OUT_OF_TIME))]),
        result => result,
    }
}

fn search_within(
    rounds: &Rounds<'_>,
    options: &Options,
    stored: &Stored,
    failures: Failures,
    observer: Observer<'_>,
) -> Result<Vec<Bug>, Failure> {
    let conditions = rounds.conditions(&stored.arguments, &options.surroundings, stored.timeout, options.stop);
    let opened = Opened::new(&options.program, stored, observer)?;
    let (mut verifier, subject) = (opened.verifier(conditions), &opened.subject);
    let known = summary::last(subject, Build::Original).and_then(|search| search.failures.into_iter().next());
    let known = known.filter(|_| failures != Failures::Unknown);
    let runner = conditions.runner(subject.clone(), Build::Original)?;
    rounds.measure(&runner)?;
    let is_sequential = options.settings.is_some_and(|settings| settings.memory_model == MemoryModel::Sequential);
    let weak = if is_sequential { None } else { memory_orders::patch(&verifier, &runner)? };
    if let Some((bug, patched)) = weak {
        let Some(patched) = patched else {
            let explored = rounds.search(&runner, End::FirstFailure, rounds.round())?;
            return Ok([verifier.patches(Version::new(runner, Overlay::new(), Goal::Failures, explored))?, vec![bug]].concat());
        };
        return Ok([vec![bug], verifier.patches(patched)?].concat());
    }
    let repairs_race = verifier.repairs.iter().flat_map(|lock| &lock.pairs).any(|pair| pair.risk.is_some_and(|risk| risk <= Risk::Race));
    let has_collided = opened.plans.iter().flat_map(|plan| &plan.locks).any(|lock| lock.evidence.contains(&Evidence::Collision));
    let (failures, otherwise) = (
        if known.is_some() { Failures::Found } else { failures },
        if repairs_race || has_collided { Goal::DataRacesToo } else { Goal::Failures },
    );
    let original = match first_with_races(rounds, &runner, stored.races)? {
        Some(racing) => racing,
        None => first_failure(&mut verifier, runner, failures, otherwise)?,
    };
    if let Some(known) = known.filter(|_| original.explored.found.failures.is_empty()) {
        let why = "this search did not reproduce the failure, so no patch can be verified; run `atomfix fix` with a higher --max-schedules";
        return Ok(vec![Bug { kind: known.kind.to_string(), location: known.location, reasons: vec![why.to_owned()], ..Bug::default() }]);
    }
    if original.goal == Goal::DataRacesToo {
        verifier.goal = Goal::DataRacesToo;
    }
    verifier.patches(original)
}

/// If `races` count, the unedited program up to its first data race or other failure. `None` if a round finds neither.
pub(super) fn first_with_races<'a>(rounds: &Rounds<'_>, runner: &Runner<'a>, races: bool) -> Result<Option<Version<'a>>, Failure> {
    let explored = races.then(|| rounds.seek(runner, Goal::DataRacesToo, End::FirstFailure, rounds.round())).transpose()?;
    let failing = explored.map(without_cuts).filter(|explored| !explored.found.failures.is_empty());
    Ok(failing.map(|explored| Version::new(runner.clone(), Overlay::new(), Goal::DataRacesToo, explored)))
}

/// The unedited program, explored to its first failure. If it has none, the verifier's goal becomes `otherwise`.
pub(super) fn first_failure<'a>(
    verifier: &mut Verifier<'a>,
    runner: Runner<'a>,
    failures: Failures,
    otherwise: Goal,
) -> Result<Version<'a>, Failure> {
    let rounds = verifier.conditions.rounds;
    let bound = if failures == Failures::NotFound { rounds.round() } else { rounds.at_least(FIRST_ROUNDS, 0) };
    let mut explored = rounds.search(&runner, End::FirstFailure, bound)?;
    if failures == Failures::Unknown {
        rounds.conclude(&runner, explored.clone())?;
    }
    // A given patch may be meant for an endless loop.
    if verifier.author == Author::Atomfix || fails(&explored) {
        explored = without_cuts(explored);
    }
    // A test's limit on time fails with any patch, and may hide the bug behind the same assertion.
    if is_impatient(&runner, &explored)? {
        let timely = without_cuts(rounds.seek(&runner, Goal::TimelyFailures, End::FirstFailure, rounds.round())?);
        if !timely.found.failures.is_empty() {
            return Ok(Version::new(runner, Overlay::new(), Goal::TimelyFailures, timely));
        }
    }
    if explored.found.failures.is_empty() && otherwise != Goal::Failures {
        (verifier.goal, explored) = (otherwise, without_cuts(rounds.seek(&runner, otherwise, End::FirstFailure, rounds.round())?));
    }
    Ok(Version::new(runner, Overlay::new(), verifier.goal, explored))
}

/// The causes of the first failure of each bug.
fn explain(options: &fix::Options, stored: &Stored, checked: &CheckedBuild, observer: Observer<'_>) -> Result<Vec<Bug>, Failure> {
    let (opened, rounds) =
        (Opened::new(&options.infer.program, stored, observer)?, &Rounds::new(stored.settings(), stored.timeout, observer));
    let conditions = rounds.conditions(&stored.arguments, &options.surroundings, stored.timeout, options.stop);
    let (verifier, runner) = (opened.verifier(conditions), conditions.runner(opened.subject.clone(), Build::Original)?);
    let (version, mut bugs) = (Version::new(runner, Overlay::new(), Goal::Failures, checked.explored.clone()), Vec::new());
    for failures in checked.bugs().into_iter().take(MOST_EXPLAINED) {
        let explanation = Explanation::of(&version.runner, &checked.explored, &checked.explored.found.failures[failures[0]]);
        let mut bug = verifier.cause(&version, &explanation)?;
        verifier.reader.add_uses(&version.runner, &explanation, &mut bug)?;
        bugs.extend((!bug.accesses.is_empty() && !bugs.iter().any(|other| have_one_cause(other, &bug))).then_some(bug));
    }
    Ok(bugs)
}
