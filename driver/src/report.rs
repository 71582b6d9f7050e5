//! Gathers a program's plan, sources and last explorations, and writes them in one of the formats of the `report` crate.

mod ledger;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use inference::decide::{MutexCalls, NOWHERE, Target};
use inference::load::collided::examine;
use model::certificate::LockTitle;
use model::ids::SiteKey;
use model::observation::Observations;
use model::plan::Class;
use model::report::Build;
use proposer::SourceFile;
use report::bugs::Diagnosed;
use report::line_of;

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::base::wording::{counted, data_name, means, pasted, readable};
use crate::build::extracted::extracted;
use crate::build::gated::{Subject, joined};
use crate::build::source_files::SourceFiles;
use crate::build::sources::Sources;
use crate::check::summary;
use crate::fix::load::Collisions;
use crate::fix::load::collisions::Logged;
use crate::fix::load::reports::text_of;
use crate::fix::patch;
use crate::harden::named_plan;
use crate::project::Project;
use crate::project::captured::refuse_unwritable;
use crate::project::settings::Settings;
use crate::project::unrepaired::cut_short;

/// What to write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// One self-contained page.
    Html,
    /// SARIF 2.1.0.
    Sarif,
    /// A unified diff.
    Patch,
}

/// The options of [`report()`].
#[derive(Clone, Debug)]
pub struct Options {
    /// A program or library: an original with its stored plan, or a hardened one with the plan inside it.
    pub program: PathBuf,
    /// The format.
    pub format: Format,
    /// The file to write.
    pub output: PathBuf,
    /// Those that production has logged. They are no part of a patch.
    pub collisions: Option<Collisions>,
}

/// The result of [`report()`].
#[derive(Clone, Debug)]
pub struct Reported {
    /// The folder that paths in it are relative to: the top of the current git work tree, or else the current folder.
    pub root: PathBuf,
    /// The patch, if that is the format.
    pub patch: Option<Patch>,
}

/// A patch with a count of what it repairs.
#[derive(Clone, Debug)]
pub struct Patch {
    /// For `patch -p1` or `git apply`, at the top of the project; empty if nothing can be written in the source.
    pub diff: String,
    /// How many bugs it stands for.
    pub patched: usize,
    /// Each other one, with the reason.
    pub left_out: Vec<String>,
}

/// Finds the collisions of these logs in a program and its libraries. It stores nothing, so none counts as repaired.
pub fn collisions(program: &Path, logs: &[PathBuf], observer: Observer<'_>) -> Result<Collisions, Failure> {
    let mut logged = Logged::default();
    for log in logs {
        if !logged.add(&text_of(log)?, log)? {
            let what = format!("{}: no hardened program wrote this log", log.display());
            return Err(Failure::usage(
                what,
                "name the file of ATOMFIX_OPTIONS=log=FILE; `harden` and `fix` take those of ThreadSanitizer",
            ));
        }
    }
    observer(Event::Reading);
    let subject = Subject::open_any(program, &[], observer)?;
    let (program, settings) = (subject.extracted(observer)?, Settings::find(None, &subject.project.program)?);
    logged.fit(&program);
    let options = inference::Options { rules: settings.inference_rules(), ..Default::default() };
    let (keys, mut target) = (logged.keys(), Target::new(NOWHERE, MutexCalls::Seen));
    target.collisions = &keys;
    let examined = if keys.is_empty() { Vec::new() } else { examine(&program, &Observations::default(), &options, target) };
    Ok(Collisions { repaired: 0, ..logged.told(&examined, |_| "") })
}

/// Writes a report. Failures are those of the last `check` or `fix`. Only a patch that was not found before makes it run the program.
pub fn report(options: &Options, observer: Observer<'_>) -> Result<Reported, Failure> {
    refuse_unwritable(&options.output)?;
    observer(Event::Reading);
    let root = input::root(&[]);
    let (subject, diagnosed) = gather(options, options.collisions.as_ref(), &root, observer)?;
    let mut inputs = subject.sources.values().map(|source| root.join(&source.path)).chain(options.program.canonicalize());
    if options.output.canonicalize().is_ok_and(|output| inputs.any(|input| input == output)) {
        let what = format!("{}: the report would overwrite the program or its source", options.output.display());
        return Err(Failure::usage(what, "choose another name with -o"));
    }
    let text = match options.format {
        Format::Html => report::page(&subject, &diagnosed, None),
        Format::Sarif => report::sarif(&subject, &diagnosed),
        Format::Patch => return Ok(patch(&patch::Options::new(&options.program, &options.output), observer)?.into()),
    };
    input::write(&options.output, text.as_bytes())?;
    Ok(Reported { root, patch: None })
}

impl From<Diagnosed> for Reported {
    fn from(diagnosed: Diagnosed) -> Self {
        let left = diagnosed.bugs.iter().filter(|bug| bug.patch.is_none());
        let left_out: Vec<String> = left.map(|bug| format!("{} at {}: {}", bug.kind, bug.location, bug.reasons.join("\n    "))).collect();
        let patch = Patch { diff: diagnosed.patch_file(), patched: diagnosed.bugs.len() - left_out.len(), left_out };
        Self { root: diagnosed.root, patch: Some(patch) }
    }
}

fn gather(
    options: &Options,
    collisions: Option<&Collisions>,
    root: &Path,
    observer: Observer<'_>,
) -> Result<(report::Subject, Diagnosed), Failure> {
    let mut subject = Subject::open_any(&options.program, &[], observer)?;
    let (project, own) = (&subject.project, subject.own());
    // The stored files lie beside the original.
    let original = own.capture.record.hardened.as_ref().map_or_else(|| project.clone(), |hardened| Project::of(&hardened.original));
    let mut program = subject.extracted(observer)?;
    if own.capture.record.hardened.is_none() && project.plan_path().exists() {
        // A plan is checked against its own file's code, without the libraries.
        let code = || if subject.linked.len() == 1 { Ok(program.clone()) } else { extracted(project, std::slice::from_ref(own), observer) };
        let (plan, _) = named_plan(project, own, &project.plan_path(), code, observer)?;
        subject.plan = [plan].into_iter().chain(subject.plan).reduce(joined);
    }
    let before = summary::last(&subject, Build::Original);
    let tested = summary::tested(&subject);
    if subject.plan.is_none() && before.is_none() && tested.is_empty() && collisions.is_none() {
        let what = format!("{}: there is no plan to report on", options.program.display());
        return Err(Failure::usage(what, format!("run `atomfix fix {} -o OUT`, or `profile` and `harden`", pasted(&options.program))));
    }
    let (sources, plan) = (Sources::of_extracted(&subject, &program, observer), subject.plan.clone().unwrap_or_default());
    let _ = program.mark_blocking(&plan.blocking);
    let named = |name: &str| LockTitle::Program(readable(&sources.resolve(&name.replace(" *", " at "))));
    let title = |lock| if let LockTitle::Program(name) = &lock { named(name) } else { lock };
    let after = subject.plan.as_ref().and_then(|_| summary::last(&subject, Build::Hardened));
    let described =
        |lock: &model::plan::Lock| (lock.id, [means(lock).to_owned(), lock.evidence.first().map(ToString::to_string).unwrap_or_default()]);
    let diagnosed = Diagnosed {
        precautions: plan.of_class(Class::Precaution).map(|lock| lock.id).collect(),
        bugs: patch::known(&subject),
        root: root.to_owned(),
        collisions: collisions.map(|all| all.found.clone()).unwrap_or_default(),
        ledger: ledger::entries(&original, (&program, &plan), &tested, [before.as_ref(), after.as_ref()])?,
        tested,
        cut_short: cut_short(&original.program, &[]),
        described: plan.locks.iter().map(described).collect(),
        repairs_ns: Some(plan.repairs().predicted_ns()),
        ..Diagnosed::default()
    };
    let mut gathered = report::Subject {
        name: options.program.display().to_string(),
        lock_order: inference::decide::lock_order(&program, &plan).into_iter().map(|edge| edge.map(title)).collect(),
        constraints: project.constraints()?.into_iter().map(|known| [known.summary, known.failure]).collect(),
        after,
        before,
        program,
        plan,
        ..report::Subject::default()
    };
    add_sources(&mut gathered, &diagnosed, &SourceFiles::of(&project.program, &subject.linked), root, observer);
    name_as_in_source(&mut gathered, &sources);
    Ok((gathered, diagnosed))
}

/// The file that a hardened one was made from; any other is its own original.
#[must_use]
pub fn original(program: &Path) -> PathBuf {
    capture::find::record_of(program).and_then(|record| record.hardened).map_or_else(|| program.to_owned(), |hardened| hardened.original)
}

/// Takes linkage names, site keys and offsets out of what the plan says to people.
fn name_as_in_source(subject: &mut report::Subject, sources: &Sources<'_>) {
    let name = |variable: &mut String, place: &str| {
        let is_raw = variable.split(['*', ' ', ',']).any(|word| word.parse::<SiteKey>().is_ok());
        *variable =
            if is_raw && !place.is_empty() { format!("the data at {}", readable(place)) } else { data_name(&sources.resolve(variable)) };
    };
    for lock in &mut subject.plan.locks {
        name(&mut lock.variable, lock.pairs.first().map_or("", |pair| &pair.from));
        lock.pairs.iter_mut().flat_map(|pair| [&mut pair.from, &mut pair.to]).for_each(|place| *place = readable(place));
    }
    for pair in &mut subject.plan.refused {
        name(&mut pair.variable, &pair.from);
        [&mut pair.from, &mut pair.to, &mut pair.why].into_iter().for_each(|text| *text = readable(text));
    }
    for title in subject.lock_order.iter_mut().flatten() {
        if let LockTitle::Injected(id, variable) = title {
            variable.clone_from(&subject.plan.locks[id.index()].variable);
        }
    }
    for finding in subject.before.iter_mut().chain(&mut subject.after).flat_map(|search| &mut search.failures) {
        finding.details.iter_mut().chain([&mut finding.message]).for_each(|text| *text = readable(text));
        for step in finding.timeline.iter_mut().filter(|step| step.action.contains("::+")) {
            step.action = step.action.split("::+").next().unwrap_or_default().replacen(' ', " a field of ", 1);
        }
    }
}

/// Reads the files that the plan and the failures name.
fn add_sources(subject: &mut report::Subject, diagnosed: &Diagnosed, files: &SourceFiles, root: &Path, observer: Observer<'_>) {
    let locked: BTreeSet<_> = subject.plan.locks.iter().flat_map(|lock| lock.functions()).collect();
    let nodes = subject.program.functions.iter().filter(|function| locked.contains(&function.key)).flat_map(|function| &function.nodes);
    let failures = subject.before.iter().chain(&subject.after).flat_map(|search| &search.failures);
    let places =
        failures.chain(&diagnosed.tested).flat_map(|failure| failure.timeline.iter().map(|step| &step.location).chain([&failure.location]));
    let places = places.chain(diagnosed.collisions.iter().map(|one| &one.place));
    let places = places.chain(subject.plan.refused.iter().map(|pair| &pair.from)).filter_map(|place| Some(line_of(place)?.0));
    let names: BTreeSet<&str> = nodes.flat_map(|node| &node.source.0).map(|position| &*position.file).chain(places).collect();
    let mut missing = Vec::new();
    for name in names.into_iter().filter(|name| !name.is_empty()) {
        let found = files.find(name).and_then(|path| {
            Some(SourceFile {
                text: std::fs::read_to_string(&path).ok()?,
                path: path.strip_prefix(root).unwrap_or(&path).display().to_string(),
            })
        });
        missing.extend(found.is_none().then_some(name));
        subject.sources.extend(found.map(|source| (name.to_owned(), source)));
    }
    if let Some(first) = missing.first() {
        let count = counted(missing.len(), "source file");
        observer(Event::Warning(&format!(
            "{count} left out, such as {first}: missing, not UTF-8, or newer than the program; restore or rebuild"
        )));
    }
}
