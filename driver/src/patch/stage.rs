//! Patching from start to end: find the failure again, search, store the result, and write it.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use explorer::target::setup::End;
use explorer::target::watch::{Explored, Limits};
use model::hardening::{Class, Hardening};
use model::repair::{Lock, Risk};
use model::report::Build;
use report::bugs::{Bug, Diagnosed};

use super::search::{Search, Version};
use super::stored::{Stored, failing_arguments};
use super::workspace::{Overlay, Workspace};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::build::gated::Subject;
use crate::check::summary;
use crate::fix::probe::{Goal, Probe};
use crate::fix::{self, Fixed};
use crate::project::captured::refuse_unwritable;
use crate::project::{Project, read_plan};

/// The share of the timeout that one exploration gets, as in `fix`.
const ROUNDS: u32 = 12;
/// Compiling takes as long as exploring, so the search has so many times the timeout.
const TIMEOUTS: u32 = 2;
const STEP_TIMEOUT: Duration = Duration::from_secs(10);
/// So many failures of `fix` are explained.
const MOST_EXPLAINED: usize = 3;
const SOURCE_EXTENSIONS: [&str; 10] = ["c", "h", "cc", "hh", "cpp", "hpp", "cxx", "hxx", "inl", "ipp"];

/// The options of [`patch()`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Options {
    /// The program, original or hardened.
    pub program: PathBuf,
    /// The file to write.
    pub output: PathBuf,
    /// Polled during the search; `true` ends it and keeps the patches that were verified.
    pub stop: fn() -> bool,
}

impl Options {
    /// The defaults of `atomfix report PROGRAM -o OUTPUT --format patch`.
    pub fn new(program: impl Into<PathBuf>, output: impl Into<PathBuf>) -> Self {
        Self { program: program.into(), output: output.into(), stop: || false }
    }
}

/// Writes a verified source patch for each bug of a program. The arguments and the timeout are those of the last `fix`; without one, the
/// arguments are those of the last failure that `check` found.
pub fn patch(options: &Options, observer: Observer<'_>) -> Result<Diagnosed, Failure> {
    refuse_output(&options.program, &options.output)?;
    let named = Subject::open_any(&options.program, &[], observer)?;
    if named.own().is_library() {
        let what = format!("{}: a patch is verified by running it, and a library cannot run by itself", options.program.display());
        return Err(Failure::usage(what, "name a test program that uses it; the patch will lie in the library"));
    }
    let timeout = fix::Options::new("", "").timeout;
    let mut stored = Stored::read(&named).unwrap_or(Stored { arguments: Vec::new(), timeout, bugs: Vec::new() });
    if stored.bugs.is_empty() {
        stored.arguments = failing_arguments(&named).unwrap_or(stored.arguments);
    }
    if !stored.is_complete() {
        stored.bugs = search(&options.program, &stored, options.stop, observer)?;
        if !(options.stop)() {
            stored.write(&named)?;
        }
    }
    let changes = stored.bugs.iter().flat_map(|bug| &bug.patch).flat_map(|patch| &patch.changes);
    let files: Vec<&Path> = changes.map(|change| Path::new(&change.path)).collect::<BTreeSet<_>>().into_iter().collect();
    for file in files.iter().filter(|file| fs::metadata(file).is_ok_and(|file| file.permissions().readonly())) {
        observer(Event::Warning(&format!("{}: read-only; make it writable before you apply the patch", file.display())));
    }
    let mut diagnosed = Diagnosed::default();
    (diagnosed.root, diagnosed.bugs) = (root(&files), stored.bugs.clone());
    input::write(&options.output, diagnosed.patch_file().as_bytes())?;
    Ok(diagnosed)
}

/// Stores the arguments of a `fix` and the causes of its failures, for [`patch()`] and for reports. An error is only a warning.
pub fn remember(options: &fix::Options, fixed: &Fixed, observer: Observer<'_>) {
    let remembered = || {
        let scheduled = options.schedule.as_deref().filter(|_| options.arguments.is_empty()).map(crate::replay::read).transpose()?;
        let arguments = scheduled.map_or_else(|| options.arguments.clone(), |schedule| schedule.arguments.iter().map(Into::into).collect());
        let (mut stored, subject) =
            (Stored { arguments, timeout: options.timeout, bugs: Vec::new() }, Subject::open_any(&options.infer.program, &[], observer)?);
        if Stored::read(&subject).is_some_and(|earlier| earlier.arguments == stored.arguments && earlier.is_complete()) {
            return Ok(());
        }
        stored.write(&subject)?;
        if !fixed.before.explored.found.failures.is_empty() {
            stored.bugs = explain(&options.infer.program, &stored, &fixed.before.explored, options.stop, observer)?;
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
    let is_source = existing.extension().is_some_and(|own| SOURCE_EXTENSIONS.iter().any(|known| own.eq_ignore_ascii_case(known)));
    if is_source || program.canonicalize().is_ok_and(|program| program == existing) {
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

/// The top of the current git work tree, or else the current folder. If that lacks one of these files, their work tree or common folder.
pub(crate) fn root(files: &[&Path]) -> PathBuf {
    let here = std::env::current_dir().unwrap_or_default();
    let tree = |path: &Path| path.ancestors().find(|folder| folder.join(".git").exists()).map(Path::to_owned);
    let own = tree(&here).unwrap_or_else(|| here.clone());
    let mut folders = [own.clone()].into_iter().chain(files.first().and_then(|file| tree(file))).chain(own.ancestors().map(Path::to_owned));
    folders.find(|folder| files.iter().all(|file| file.starts_with(folder))).unwrap_or(own)
}

/// A program without its injected locks, and what a search needs to know about it.
struct Opened {
    subject: Subject,
    plans: Vec<Hardening>,
    workspace: Workspace,
    limits: Limits,
}

impl Opened {
    fn new(program: &Path, stored: &Stored, stop: fn() -> bool, observer: Observer<'_>) -> Result<Self, Failure> {
        observer(Event::Reading);
        let mut subject = Subject::open(program, &stored.arguments, observer)?;
        // A plan only says where to look first, so one that cannot be read is no loss.
        let plans = subject
            .linked
            .iter()
            .filter_map(|linked| Some(read_plan(&Project::of(&linked.path).plan_path(), &linked.capture.build).ok()?.0));
        let plans = plans.collect::<Vec<_>>().into_iter().chain(subject.plan.take()).collect();
        subject.program.clone_from(&subject.project.program);
        let workspace = Workspace::open(&subject, &subject.extracted(observer)?)?;
        Ok(Self { subject, plans, workspace, limits: Limits { whole: Some(stored.timeout.max(STEP_TIMEOUT)), step: STEP_TIMEOUT, stop } })
    }

    fn repairs(&self) -> Vec<&Lock> {
        self.plans.iter().flat_map(|plan| plan.of_class(Class::Repair)).collect()
    }

    fn search<'a>(&'a self, repairs: &'a [&'a Lock], stored: &'a Stored, observer: Observer<'a>) -> Search<'a> {
        let (round, deadline) = (stored.timeout / ROUNDS, Instant::now() + stored.timeout * TIMEOUTS);
        Search {
            workspace: &self.workspace,
            repairs,
            arguments: &stored.arguments,
            limits: self.limits,
            observer,
            goal: Goal::Failures,
            round,
            deadline,
        }
    }
}

fn search(program: &Path, stored: &Stored, stop: fn() -> bool, observer: Observer<'_>) -> Result<Vec<Bug>, Failure> {
    let opened = Opened::new(program, stored, stop, observer)?;
    let (repairs, subject) = (opened.repairs(), &opened.subject);
    let mut search = opened.search(&repairs, stored, observer);
    let known = summary::last(subject, Build::Original).and_then(|search| search.failures.into_iter().next());
    let probe = Probe::build(subject.clone(), &stored.arguments, opened.limits, observer)?;
    let mut explored = probe.search(search.goal, End::FirstFailure, if known.is_some() { stored.timeout / 2 } else { search.round })?;
    let repairs_race = repairs.iter().flat_map(|lock| &lock.pairs).any(|pair| pair.risk.is_some_and(|risk| risk <= Risk::Race));
    if explored.found.failures.is_empty() && repairs_race {
        search.goal = Goal::DataRacesToo;
        explored = probe.search(search.goal, End::FirstFailure, search.round)?;
    }
    if let Some(known) = known.filter(|_| explored.found.failures.is_empty()) {
        let mut bug = Bug::default();
        let why = "this search does not find it again, so it could verify no patch; run `atomfix fix` with a longer --timeout";
        (bug.kind, bug.location, bug.reasons) = (known.kind.to_string(), known.location, vec![why.to_owned()]);
        return Ok(vec![bug]);
    }
    search.run(Version { probe, overlay: Overlay::new(), explored })
}

/// Failures whose accesses are at the same places are one bug.
fn explain(program: &Path, stored: &Stored, explored: &Explored, stop: fn() -> bool, observer: Observer<'_>) -> Result<Vec<Bug>, Failure> {
    let opened = Opened::new(program, stored, stop, observer)?;
    let repairs = opened.repairs();
    let probe = Probe::build(opened.subject.clone(), &stored.arguments, opened.limits, observer)?;
    let (search, version) =
        (opened.search(&repairs, stored, observer), Version { probe, overlay: Overlay::new(), explored: explored.clone() });
    let (mut bugs, mut seen) = (Vec::new(), BTreeSet::new());
    for found in explored.found.failures.iter().take(MOST_EXPLAINED) {
        let bug = search.explain(&version, found)?;
        let places: BTreeSet<String> = bug.accesses.iter().map(|access| access.stack[0].place.clone()).collect();
        bugs.extend((!places.is_empty() && places.is_disjoint(&seen)).then_some(bug));
        seen.extend(places);
    }
    Ok(bugs)
}
