//! Builds the program with the plan's locks in it, linked as the original was.

use std::fs;
use std::path::{Path, PathBuf};

use capture::Capture;
use model::certificate::Certificate;
use model::plan::PLAN_SCHEMA;
use model::repair::Repair;

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::stdin;
use crate::base::wording::readable;
use crate::build::extracted::extracted;
use crate::build::recorded::recordings;
use crate::build::runtime::Runtime;
use crate::build::variant::{self, Variant};
use crate::infer::{self, Inferred, Inputs};
use crate::measure::{Overhead, Workload, measure};
use crate::project::captured::{captured, refuse_to_overwrite};
use crate::project::{self, Project, certificate};

/// Plans that `--measure` tries at most.
const ATTEMPTS: usize = 5;

/// The options of [`harden`].
#[derive(Clone, Debug)]
pub struct Options {
    /// The program, and how to infer its plan.
    pub infer: infer::Options,
    /// Where to write the hardened program.
    pub output: PathBuf,
    /// A plan to apply instead of inferring one.
    pub plan: Option<PathBuf>,
    /// A workload on which the inferred plan is timed, and reduced until it is within the budget.
    pub measure: Option<Workload>,
}

impl Options {
    /// The defaults of `atomfix harden PROGRAM -o OUTPUT`.
    pub fn new(program: impl Into<PathBuf>, output: impl Into<PathBuf>) -> Self {
        Self { infer: infer::Options::new(program), output: output.into(), plan: None, measure: None }
    }
}

/// The result of [`harden`].
#[derive(Clone, Debug)]
pub struct Hardened {
    /// The plan that was applied.
    pub plan: Repair,
    /// What inference found, unless the options named a plan.
    pub inferred: Option<Inferred>,
    /// The overhead of each plan that was timed; the last one was applied.
    pub measured: Vec<Overhead>,
    /// The number of lock operations injected.
    pub operations: u64,
    /// The hash of the certificate, which the hardened program carries.
    pub certificate_hash: String,
    /// Where the text of the certificate was stored.
    pub certificate_path: PathBuf,
}

/// Injects the locks of a plan that the checker accepts.
pub fn harden(options: &Options, observer: Observer<'_>) -> Result<Hardened, Failure> {
    let project = Project::open(&options.infer.program, observer)?;
    let original = fs::canonicalize(&project.program)
        .map_err(|error| Failure::usage(format!("{}: {error}", project.name()), "name a program built with `atomfix cc`"))?;
    if fs::canonicalize(&options.output).is_ok_and(|output| output == original) {
        let what = format!("{}: the output would overwrite the program itself", options.output.display());
        return Err(Failure::usage(what, "choose another name with -o"));
    }
    refuse_to_overwrite(&options.output)?;
    let capture = captured(&project.program)?;
    let mut measured = Vec::new();
    stdin::unread().filter(|_| options.measure.is_some()).into_iter().for_each(|warning| observer(Event::Warning(warning)));
    let ((plan, certificate), inferred) = match &options.plan {
        Some(path) => (named_plan(&project, &capture, path, observer)?, None),
        None => {
            let inputs = Inputs::read(&project, &capture, &options.infer, observer)?;
            let inferred = match &options.measure {
                Some(workload) => within_budget(&inputs, &options.infer, |plan| {
                    observer(Event::Building);
                    timed(&project, &capture, &inputs, plan, workload).inspect(|overhead| measured.push(*overhead))
                })?,
                None => inputs.infer(&options.infer),
            };
            let path = project.store_plan(&inferred.plan)?;
            refuse_rejected(&path, &project::plan_text(&inferred.plan), &inferred.certificate)?;
            ((inferred.plan.clone(), inferred.certificate.clone()), Some(inferred))
        }
    };
    let certificate_hash = certificate::hash(&plan, &certificate);
    let origin = capture::Hardened {
        original,
        original_hash: capture.build.clone(),
        plan: project::plan_text(&plan),
        certificate: Some(certificate_hash.clone()),
    };
    observer(Event::Building);
    let variant = Variant { plan: Some(&plan), hooks: None, runtime: Runtime::Lock, hardened: Some(origin), link_args: Vec::new() };
    let operations = variant::build(&capture, variant, &options.output)?.operations;
    let certificate_path = certificate::store(&project, &plan, &certificate)?;
    Ok(Hardened { plan, inferred, measured, operations, certificate_hash, certificate_path })
}

/// Reads a plan that may have been edited, and checks it.
fn named_plan(project: &Project, capture: &Capture, path: &Path, observer: Observer<'_>) -> Result<(Repair, Certificate), Failure> {
    let (plan, text) = project::read_plan(path, &capture.build)?;
    let mut program = extracted(project, capture, observer)?;
    let _ = program.mark_blocking(&plan.blocking);
    let certificate = match plan.schema {
        PLAN_SCHEMA => inference::check_plan(&program, &project.profile()?.evidence(), &plan.plan()),
        _ => inference::repair::check(&program, &plan),
    };
    refuse_rejected(path, &text, &certificate)?;
    Ok((plan, certificate))
}

/// Lowers the budget by the error of the prediction until the measured overhead holds, or the plan cannot shrink.
fn within_budget(
    inputs: &Inputs,
    options: &infer::Options,
    mut time: impl FnMut(&Repair) -> Result<Overhead, Failure>,
) -> Result<Inferred, Failure> {
    let (mut lowered, mut inferred) = (options.clone(), inputs.infer(options));
    for attempt in 1..=ATTEMPTS {
        let share = options.repair.max_overhead / time(&inferred.plan)?.worst().max(f64::MIN_POSITIVE);
        if share >= 1.0 || attempt == ATTEMPTS {
            break;
        }
        let spent = lowered.repair.max_overhead.min(inference::repair::budget_used(&inferred.plan));
        lowered.repair.max_overhead = 0.8 * share * spent;
        let smaller = inputs.infer(&lowered);
        if smaller.plan.locks == inferred.plan.locks {
            break;
        }
        inferred = smaller;
    }
    Ok(inferred)
}

/// Builds a plan in a temporary folder and times it.
fn timed(project: &Project, capture: &Capture, inputs: &Inputs, plan: &Repair, workload: &Workload) -> Result<Overhead, Failure> {
    let scratch = recordings(project)?;
    let trial = scratch.path().join("hardened");
    variant::build(
        capture,
        Variant { plan: Some(plan), hooks: None, runtime: Runtime::Lock, hardened: None, link_args: Vec::new() },
        &trial,
    )?;
    measure(project, &inputs.program, workload, &trial, scratch.path())
}

/// No plan is applied that the checker did not accept.
fn refuse_rejected(path: &Path, text: &str, certificate: &Certificate) -> Result<(), Failure> {
    if certificate.checked {
        return Ok(());
    }
    let wrong = certificate::wrong(text, &path.display().to_string(), certificate);
    let what = format!("{}: the checker rejects this plan:\n  {}", path.display(), readable(&wrong.join("\n  ")));
    Err(Failure::usage(
        what,
        "undo the edits that it names, switch the lock off with 'enabled = false', or infer a new plan with 'atomfix infer'",
    ))
}
