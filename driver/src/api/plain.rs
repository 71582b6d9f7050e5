//! Writes a failing scenario as a standalone test, and explores it. It is reported only if that fails too, so every report can be replayed.

use std::path::{Path, PathBuf};
use std::time::Duration;

use explorer::runner::watch::Limits;
use model::report::{Build, FailureKind};
use scenarios::calls::Api;
use scenarios::code::table::table;
use scenarios::search::{Cause, Finding, Symptom};

use super::compiler::Compiler;
use super::confinement::{self, surroundings};
use super::options::Options;
use super::outcome::Bug;
use super::prepare::{Prepared, open};
use super::worker::setup;
use crate::base::error::Failure;
use crate::base::input;
use crate::build::gated::Subject;
use crate::check::exploration;
use crate::check::plan::{Goal, Observations};
use crate::check::runner::Runner;
use crate::check::stage::described;
use crate::check::{conclusion, search};

/// The safety limit of each search of a plain test.
const MOST_TIME: Duration = Duration::from_secs(20);

/// A plain test, built with the gate.
pub(super) struct Test {
    source: PathBuf,
    subject: Subject,
}

/// Gives the source of a finding's test, with this title.
pub(super) type Writer<'a> = &'a (dyn Fn(&Finding, &str) -> Option<String> + Sync);

pub(super) fn build(
    compiler: &Compiler,
    prepared: &Prepared,
    (number, finding): (u32, &Finding),
    write: Writer<'_>,
    root: &Path,
) -> Result<Test, Failure> {
    let (api, suspect) = (&prepared.api, &prepared.api[finding.suspect]);
    let (title, _) = title(api, finding);
    let stem: String = suspect.short_name().chars().filter(|letter| letter.is_alphanumeric() || *letter == '_').collect();
    let program = prepared.folder.join(format!("test_{number}_{stem}").trim_end_matches('_'));
    let (source, object) = (program.with_extension(api.language.extension()), program.with_extension("o"));
    let text = write(finding, &title).ok_or_else(|| Failure::internal("a finding is not well formed"))?;
    input::write(&source, text.as_bytes())?;
    let confining = program.with_extension("confine.o");
    confinement::compile(api, "", &confining)?;
    let built = compiler.compile(&source, &prepared.flags, &object)?;
    if let Err(said) = built.and(compiler.link(api.language, &[object.as_os_str(), confining.as_os_str()], &prepared.flags, &program)?) {
        return Err(Failure::internal(format!("{title}, but its standalone test does not build{said}")));
    }
    let subject = open(&program, root)?;
    // Here, because several tests are built at a time.
    subject.gated(Build::Original, &|_| ()).map(|_| Test { source, subject })
}

/// The error says why the finding is no bug to report.
pub(super) fn confirm(options: &Options, prepared: &Prepared, cause: &Cause, test: Test) -> Result<Bug, Failure> {
    let Cause { finding, also_beside, suspects } = cause;
    let (api, suspect) = (&prepared.api, &prepared.api[finding.suspect]);
    let ((title, kind), scratch) = (title(api, finding), input::scratch()?);
    let Test { source, subject } = test;
    // After Ctrl-C the findings so far still get their reports.
    let limits = Limits { whole: Some(MOST_TIME), step: options.suite.step_timeout, stop: || false };
    let runner = Runner::build(subject, Build::Original, &[], limits, &|_| ())?.inside(surroundings(api, scratch.path()));
    let mut seen = Observations::new(Goal::PlainTest, setup(&options.suite), options.suite.memory_model);
    let mut last = runner.clone();
    let explored = search::drive(&mut seen, runner.budget(), limits.stop, |stage| {
        last.setup = stage.setup.clone();
        last.run()
    })?;
    if !exploration::fails(&explored) {
        return Err(Failure::internal(format!("{title}, but the standalone test {} does not reproduce that", source.display())));
    }
    let (name, sources) = (last.setup.strategy.name.to_string(), runner.sources());
    let concluded = conclusion::conclude_in(&conclusion::schedules(&last)?, &last, name, &explored, &sources);
    let (checked, stored) = described(&last, concluded, explored, &sources);
    stored?;
    let mark = if kind == FailureKind::OutputMismatch { "not-atomic" } else { "not-concurrent" };
    let is_concurrent = finding.scenario.threads.len() > usize::from(kind != FailureKind::OutputMismatch);
    let rule = format!("\"{}\" = \"{}\"", suspects.join("|"), if is_concurrent { mark } else { "skip" });
    let (function, place, scenario) = (suspect.name.clone(), suspect.place.clone(), table(api, finding));
    let (also_beside, program) = (also_beside.clone(), runner.subject.program.clone());
    Ok(Bug { function, place, kind, title, also_beside, scenario, rule, source, program, checked })
}

pub(super) fn title(api: &Api, finding: &Finding) -> (String, FailureKind) {
    let name = &api[finding.suspect].name;
    let mut others: Vec<&str> = finding.scenario.concurrent().map(|call| api[call.operation].short_name()).collect();
    others.iter().position(|other| *other == api[finding.suspect].short_name()).inspect(|at| _ = others.remove(*at));
    others.sort_unstable();
    others.dedup();
    let beside = if finding.scenario.threads.len() < 2 { "the object's own threads".to_owned() } else { others.join(" and ") };
    match finding.symptom {
        Symptom::Results(_) if finding.scenario.observers.iter().any(|call| api[call.operation].awaits_callback()) => {
            (format!("after {name}, a callback may never run"), FailureKind::OutputMismatch)
        }
        Symptom::Results(_) => (format!("{name} is not atomic with respect to {beside}"), FailureKind::OutputMismatch),
        Symptom::Fault { kind: FailureKind::DataRace, .. } => (format!("{name} races with {beside}"), FailureKind::DataRace),
        Symptom::Fault { kind, .. } => {
            (format!("{name} {} beside {beside}", if finding.symptom.is_hang() { "hangs" } else { "crashes" }), kind)
        }
    }
}
