//! Builds the program with the plan's locks in it, linked as the original was.

use std::fs;
use std::path::{Path, PathBuf};

use capture::Capture;
use inference::Inferred;
use model::certificate::Certificate;
use model::plan::Plan;

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::wording::readable;
use crate::build::extracted::extracted;
use crate::build::runtime::Runtime;
use crate::build::variant::{self, Variant};
use crate::infer;
use crate::project::captured::{captured, refuse_to_overwrite};
use crate::project::{self, Project, certificate};

/// The options of [`harden`].
#[derive(Clone, Debug)]
pub struct Options {
    /// The program, and how to infer its plan.
    pub infer: infer::Options,
    /// Where to write the hardened program.
    pub output: PathBuf,
    /// A plan to apply instead of inferring one.
    pub plan: Option<PathBuf>,
}

impl Options {
    /// The defaults of `atomfix harden PROGRAM -o OUTPUT`.
    pub fn new(program: impl Into<PathBuf>, output: impl Into<PathBuf>) -> Self {
        Self { infer: infer::Options::new(program), output: output.into(), plan: None }
    }
}

/// The result of [`harden`].
#[derive(Clone, Debug)]
pub struct Hardened {
    /// The plan that was applied.
    pub plan: Plan,
    /// What inference found, unless the options named a plan.
    pub inferred: Option<Inferred>,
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
    let ((plan, certificate), inferred) = match &options.plan {
        Some(path) => (named_plan(&project, &capture, path, observer)?, None),
        None => {
            let inferred = inferred_plan(&project, &capture, &options.infer, observer)?;
            ((inferred.plan.clone(), inferred.certificate.clone()), Some(inferred))
        }
    };
    let certificate_hash = certificate::hash(&certificate);
    let origin = capture::Hardened {
        original,
        original_hash: capture.build.clone(),
        plan: project::plan_text(&plan),
        certificate: Some(certificate_hash.clone()),
    };
    observer(Event::Building);
    let variant = Variant { plan: Some(&plan), hooks: None, runtime: Runtime::Lock, hardened: Some(origin), link_args: Vec::new() };
    let operations = variant::build(&capture, variant, &options.output)?.operations;
    let certificate_path = certificate::store(&project, &certificate)?;
    Ok(Hardened { plan, inferred, operations, certificate_hash, certificate_path })
}

/// Reads a plan that may have been edited, and checks it.
fn named_plan(project: &Project, capture: &Capture, path: &Path, observer: Observer<'_>) -> Result<(Plan, Certificate), Failure> {
    let (plan, text) = project::read_plan(path, &capture.build)?;
    let evidence = project.profile()?.evidence();
    let mut program = extracted(project, capture, observer)?;
    let _ = program.mark_blocking(&plan.blocking);
    let certificate = inference::check_plan(&program, &evidence, &plan);
    refuse_rejected(path, &text, &certificate)?;
    Ok((plan, certificate))
}

/// Infers a plan and stores it.
fn inferred_plan(project: &Project, capture: &Capture, options: &infer::Options, observer: Observer<'_>) -> Result<Inferred, Failure> {
    let (_, inferred) = infer::from_profile(project, capture, options, observer)?;
    let path = project.store_plan(&inferred.plan)?;
    refuse_rejected(&path, &project::plan_text(&inferred.plan), &inferred.certificate)?;
    Ok(inferred)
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
