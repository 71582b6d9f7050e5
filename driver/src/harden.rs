//! Builds the program with the plan's locks in it, linked as the original was.

mod counts;
mod tried;

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use model::certificate::Certificate;
use model::ids::LockId;
use model::plan::{Class, Mechanism, PAPER_SCHEMA, PLAN_SCHEMA, Plan};
use model::program::Program;

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::wording::readable;
use crate::base::{input, stdin};
use crate::build::extracted::extracted;
use crate::build::recorded::recordings;
use crate::build::{mechanisms, reliance, variant};
use crate::infer::{self, Decision, Inferred, Inputs};
use crate::measure::{Overhead, Workload, measure};
use crate::project::captured::refuse_to_overwrite;
use crate::project::linked::Linked;
use crate::project::{self, Project, certificate, profiles};
use tried::Trial;
pub use tried::{Doubt, Ending, Tried};

/// Budgets that `--measure` tries at most.
const ATTEMPTS: usize = 5;
/// The subfolder of the project for a file that has failed its trial.
const FAILED: &str = "failed";

/// The options of [`harden`].
#[derive(Clone, Debug)]
pub struct Options {
    /// The program, and how to infer its plan.
    pub infer: infer::Options,
    /// Where to write the hardened program.
    pub output: PathBuf,
    /// A plan to apply instead of inferring one.
    pub plan: Option<PathBuf>,
    /// A workload on which the inferred plan is timed. The precautions' budget is lowered until the measured overhead holds.
    pub measure: Option<Workload>,
    /// Whether the file first runs under the command that was profiled, in the sandbox. If that fails, the output stays as it was.
    ///
    /// There is no such run without a sandbox or a stored command and its folder, or if the file has no lock that calls the runtime.
    pub tries: bool,
}

impl Options {
    /// The defaults of `atomfix harden PROGRAM -o OUTPUT --no-experiments`.
    pub fn new(program: impl Into<PathBuf>, output: impl Into<PathBuf>) -> Self {
        Self { infer: infer::Options::new(program), output: output.into(), plan: None, measure: None, tries: false }
    }
}

/// The result of [`harden`].
#[derive(Clone, Debug)]
pub struct Hardened {
    /// Where the file is. One that has failed its trial lies in the program's folder `PROGRAM.atomfix`, and not at the output.
    pub path: PathBuf,
    /// The plan that was applied.
    pub plan: Plan,
    /// What inference found, unless the options named a plan.
    pub inferred: Option<Inferred>,
    /// The overhead of each plan that was timed; the last one was applied.
    pub measured: Vec<Overhead>,
    /// What [`Options::tries`] has shown.
    pub tried: Option<Tried>,
    /// The number of lock operations injected.
    pub operations: u64,
    /// The hash of the certificate, which the hardened program carries.
    pub certificate_hash: String,
    /// Where the text of the certificate was stored.
    pub certificate_path: PathBuf,
    /// Whether the result is a shared library.
    pub is_library: bool,
    /// The libraries of `atomfix cc` that it needs, and that are not hardened.
    pub unhardened: Vec<PathBuf>,
}

/// A hardened file that is not yet in its place.
struct Built {
    hardened: Hardened,
    /// It has the file.
    _folder: tempfile::TempDir,
}

impl Built {
    fn publish(self, output: &Path) -> Result<Hardened, Failure> {
        let file = &self.hardened.path;
        let written = fs::metadata(file).and_then(|own| capture::replace_file(output, &fs::read(file)?, own.mode() & 0o777));
        written.map_err(|source| capture::CaptureError::Write { path: output.to_owned(), source })?;
        Ok(Hardened { path: output.to_owned(), ..self.hardened })
    }
}

/// Injects the locks of a plan that the checker accepts. It is an error if an edit has voided a stored repair.
pub fn harden(options: &Options, observer: Observer<'_>) -> Result<Hardened, Failure> {
    let (mut built, mut output) = (build(options, observer)?, options.output.clone());
    if options.tries {
        let project = Project::open(&options.infer.program, &|_| ())?;
        built.hardened.tried = try_out(&project, options, &built.hardened, observer)?;
        if built.hardened.tried.as_ref().is_some_and(|tried| tried.ending == Ending::Failed) {
            output = project.subfolder(FAILED)?.join(project.program.file_name().unwrap_or_default());
        }
    }
    built.publish(&output)
}

fn build(options: &Options, observer: Observer<'_>) -> Result<Built, Failure> {
    let project = Project::open(&options.infer.program, observer)?;
    refuse_output(&project, &options.output)?;
    let linked = Linked::open(&project.program)?;
    linked.refuse_monitored()?;
    if let Some(path) = &options.plan {
        let (plan, certificate) =
            named_plan(&project, &linked, path, || extracted(&project, std::slice::from_ref(&linked), observer), observer)?;
        return inject(&project, &linked, plan, &certificate, observer);
    }
    let (inputs, mut measured) = (Inputs::read(&project, &linked, &options.infer, observer)?, Vec::new());
    infer::refuse_lost_repairs(&project, &options.infer.profiles, &inputs, Vec::new())?;
    let decision = match &options.measure {
        Some(workload) => {
            stdin::unread().into_iter().for_each(|warning| observer(Event::Warning(warning)));
            // A library has no arguments of its own.
            let workload = Workload { swap: workload.swap || linked.is_library(), ..workload.clone() };
            within_budget(inputs.infer_shown(&[], observer)?, |plan| {
                observer(Event::Measuring);
                timed(&project, &linked, &inputs, plan, &workload).inspect(|overhead| measured.push(*overhead))
            })?
        }
        None => inputs.infer_shown(&[], observer)?,
    };
    let mut built = store_and_inject(&project, &linked, decision, observer)?;
    built.hardened.measured = measured;
    Ok(built)
}

fn try_out(project: &Project, options: &Options, hardened: &Hardened, observer: Observer<'_>) -> Result<Option<Tried>, Failure> {
    let (plan, others) = (&hardened.plan, profiles::owners(project, &options.infer.profiles));
    // A command that was profiled for another program does not run this one.
    let owners = [project].into_iter().chain(others.iter().filter(|other| other.program.is_dir()));
    let has_runtime = plan.locks.iter().any(|lock| lock.enabled && lock.mechanism == Mechanism::Lock);
    let command = owners.filter(|_| has_runtime && plan.schema >= PLAN_SCHEMA).find_map(Project::profiled_command);
    let Some(command) = command.filter(|_| sandbox::is_on() && sandbox::refusal().is_none()) else { return Ok(None) };
    if !Path::new(&command.folder).is_dir() {
        let folder = command.folder.display();
        observer(Event::Warning(&format!("warning: the file was not tried, since its test ran in {folder}, which is gone; profile again")));
        return Ok(None);
    }
    observer(Event::Running);
    let trial = Trial { command: &command, original: &project.program, hardened: &hardened.path };
    trial.run(plan).map(Some)
}

/// Where the repairs of a plan for `program` may not hold in production, each as words that follow the lock's name.
///
/// They come from the code that a repair is held over, and else from the holds that ended early when the file was `tried`.
pub fn limits(program: &Path, plan: &Plan, tried: Option<&Tried>) -> Result<Vec<(LockId, String)>, Failure> {
    if inference::limits::locking_repairs(plan).next().is_none() {
        return Ok(Vec::new());
    }
    let project = Project::open(program, &|_| ())?;
    let program = extracted(&project, &[Linked::open(&project.program)?], &|_| ())?;
    let mut limits: Vec<_> = inference::limits::limits(&program, plan).into_iter().map(|(lock, limit)| (lock, limit.to_string())).collect();
    for &(lock, cause) in tried.iter().flat_map(|tried| &tried.ended_early) {
        if limits.iter().all(|(known, _)| *known != lock) {
            limits.push((lock, format!("was, under the profiled command, {}", cause.story())));
        }
    }
    Ok(limits)
}

/// The arguments with which a program itself was last profiled. `None` if only a command has run it.
#[must_use]
pub fn profiled_arguments(program: &Path) -> Option<Vec<std::ffi::OsString>> {
    Project::of(&capture::find::real_file(program)).profiled_arguments()
}

/// Refuses an output that cannot be written, or would replace something else than a hardened program.
pub(crate) fn refuse_output(project: &Project, output: &Path) -> Result<(), Failure> {
    if fs::canonicalize(output).is_ok_and(|output| fs::canonicalize(&project.program).is_ok_and(|original| original == output)) {
        let what = format!("{}: the output would overwrite the program itself", output.display());
        return Err(Failure::usage(what, "choose another name with -o"));
    }
    refuse_to_overwrite(output)
}

/// Stores an inferred plan and injects it.
pub(crate) fn apply(
    project: &Project,
    linked: &Linked,
    decision: Decision,
    output: &Path,
    observer: Observer<'_>,
) -> Result<Hardened, Failure> {
    store_and_inject(project, linked, decision, observer)?.publish(output)
}

fn store_and_inject(project: &Project, linked: &Linked, decision: Decision, observer: Observer<'_>) -> Result<Built, Failure> {
    let path = decision.store(project, observer)?;
    let Decision { plan, inferred, .. } = decision;
    if !inferred.certificate.checked {
        return Err(rejected(&path, &project::plan_text(&plan), &inferred.certificate));
    }
    let mut built = inject(project, linked, plan, &inferred.certificate, observer)?;
    built.hardened.inferred = Some(inferred);
    Ok(built)
}

fn inject(project: &Project, linked: &Linked, plan: Plan, certificate: &Certificate, observer: Observer<'_>) -> Result<Built, Failure> {
    let certificate_hash = certificate::hash(&plan, certificate);
    let origin = capture::Hardened {
        original: linked.path.clone(),
        original_hash: linked.capture.build.clone(),
        plan: project::plan_text(&plan),
        certificate: Some(certificate_hash.clone()),
    };
    reliance::refuse_void(&project.program, &linked.capture, &plan)?;
    observer(Event::Building);
    let folder = input::scratch()?;
    let path = folder.path().join(project.program.file_name().unwrap_or_default());
    let operations = variant::hardened(linked, &plan, Some(origin), &project.cache(), &path, observer)?;
    reliance::verify([&project.program, &path], &linked.capture, &plan, observer)?;
    let certificate_path = certificate::store(project, &plan, certificate)?;
    let unhardened = linked.needed().into_iter().map(|(_, path)| path).filter(|path| !capture::is_hardened(path)).collect();
    let hardened = Hardened {
        tried: None,
        path,
        plan,
        inferred: None,
        measured: Vec::new(),
        operations,
        certificate_hash,
        certificate_path,
        is_library: linked.is_library(),
        unhardened,
    };
    Ok(Built { hardened, _folder: folder })
}

/// Reads a plan that may have been edited, and checks it.
pub(crate) fn named_plan(
    project: &Project,
    linked: &Linked,
    path: &Path,
    extract: impl FnOnce() -> Result<Program, Failure>,
    observer: Observer<'_>,
) -> Result<(Plan, Certificate), Failure> {
    let (mut plan, text) = project.read_plan(path, &linked.capture.build)?;
    let mut program = extract()?;
    let _ = program.mark_blocking(&plan.blocking);
    let certificate = match plan.schema {
        PAPER_SCHEMA => inference::paper::check_plan(&program, &project.profile()?.evidence(), &plan),
        _ => inference::decide::check(&program, &plan),
    };
    if !certificate.checked {
        return Err(rejected(path, &text, &certificate));
    }
    let (name, cache) = (path.display().to_string(), project.cache());
    mechanisms::settle_copies((linked, &program), &mut plan, &cache, (&name, observer))?;
    mechanisms::refuse_unlowered((linked, &program), &plan, &cache, &name)?;
    let certificate = mechanisms::settle_addresses((project, linked), &mut plan, (&name, observer))?.unwrap_or(certificate);
    Ok((plan, certificate))
}

/// Lowers the precautions' budget by the error of the program's own estimate, until the measured overhead holds. Repairs stay.
fn within_budget(mut decision: Decision, mut time: impl FnMut(&Plan) -> Result<Overhead, Failure>) -> Result<Decision, Failure> {
    let (plan, wanted) = (&mut decision.plan, decision.inferred.max_overhead);
    for attempt in 1..=ATTEMPTS {
        let share = wanted / time(plan)?.worst().max(f64::MIN_POSITIVE);
        if share >= 1.0 || attempt == ATTEMPTS || plan.of_class(Class::Precaution).next().is_none() {
            break;
        }
        plan.max_overhead = Some(0.8 * share * plan.max_overhead.unwrap_or(wanted));
    }
    Ok(decision)
}

/// Builds a plan in a temporary folder and times it.
fn timed(project: &Project, linked: &Linked, inputs: &Inputs, plan: &Plan, workload: &Workload) -> Result<Overhead, Failure> {
    let scratch = recordings(project)?;
    let trial = scratch.path().join("hardened");
    variant::hardened(linked, plan, None, &project.cache(), &trial, &|_| ())?;
    measure(project, &inputs.program, workload, &trial, scratch.path())
}

/// No plan is applied that the checker did not accept.
fn rejected(path: &Path, text: &str, certificate: &Certificate) -> Failure {
    let wrong = certificate::wrong(text, &path.display().to_string(), certificate);
    let what = format!("{}: the checker rejects this plan:\n  {}", path.display(), readable(&wrong.join("\n  ")));
    Failure::usage(
        what,
        "undo the edits that it names, switch the lock off with 'enabled = false', or infer a new plan with 'atomfix infer'",
    )
}
