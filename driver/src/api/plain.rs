//! Writes a finding as a plain test, and explores that. Only what fails there too is reported, so every report can be replayed.

use std::path::{Path, PathBuf};
use std::time::Duration;

use explorer::strategy::config::Name;
use explorer::target::watch::Limits;
use model::report::{Build, FailureKind};
use scenarios::calls::Api;
use scenarios::code::table::table;
use scenarios::code::test::plain_test;
use scenarios::code::{SUPPORT_NAME, support};
use scenarios::search::{Cause, Finding, Symptom};

use super::compiler::Compiler;
use super::confinement::{self, surroundings};
use super::options::Options;
use super::outcome::Bug;
use super::prepare::{Prepared, open};
use super::worker::setup;
use crate::base::error::Failure;
use crate::base::input;
use crate::build::gated::{Gated, Subject};
use crate::build::sources::Sources;
use crate::check::exploration::{self, Task};
use crate::check::stage::described;

/// The searches of a plain test, until one fails. The test has scheduling points that the interpreter has not, and lacks others.
const SEARCHES: [(Name, u64); 3] = [(Name::Dpor, 2000), (Name::Pos, 5000), (Name::DepthFirst, 20_000)];
/// The safety limit of each.
const MOST_TIME: Duration = Duration::from_secs(20);

/// A plain test, built with the gate.
pub(super) struct Test {
    source: PathBuf,
    subject: Subject,
    gated: Gated,
}

pub(super) fn build(compiler: &Compiler, prepared: &Prepared, (number, finding): (u32, &Finding), root: &Path) -> Result<Test, Failure> {
    let (api, suspect) = (&prepared.api, &prepared.api[finding.suspect]);
    let (title, _) = title(api, finding);
    let stem: String = suspect.short_name().chars().filter(|letter| letter.is_alphanumeric() || *letter == '_').collect();
    let program = prepared.folder.join(format!("test_{number}_{stem}").trim_end_matches('_'));
    let (source, object) = (program.with_extension(api.language.extension()), program.with_extension("o"));
    let text = plain_test(api, finding, &title).ok_or_else(|| Failure::internal("a finding is not well formed"))?;
    input::write(&source, text.as_bytes())?;
    input::write(&prepared.folder.join(SUPPORT_NAME), support(api).as_bytes())?;
    let confining = program.with_extension("confine.o");
    confinement::compile(api, "", &confining)?;
    let built = compiler.compile(&source, &prepared.flags, &object)?;
    if let Err(said) = built.and(compiler.link(api.language, &[object.as_os_str(), confining.as_os_str()], &prepared.flags, &program)?) {
        return Err(Failure::internal(format!("{title}, but its plain test does not build{said}")));
    }
    let subject = open(&program, root)?;
    Ok(Test { source, gated: subject.gated(Build::Original, &|_| ())?, subject })
}

/// The error says why the finding is no bug to report.
pub(super) fn confirm(options: &Options, prepared: &Prepared, cause: &Cause, test: Test) -> Result<Bug, Failure> {
    let Cause { finding, also_beside, suspects } = cause;
    let (api, suspect) = (&prepared.api, &prepared.api[finding.suspect]);
    let ((title, kind), scratch) = (title(api, finding), input::scratch()?);
    let Test { source, subject, gated } = test;
    // After Ctrl-C the findings so far still get their reports.
    let limits = Limits { whole: Some(MOST_TIME), step: options.suite.step_timeout, stop: || false };
    for (name, executions) in SEARCHES {
        let setup = setup(name, executions, &options.suite);
        let task = Task { subject: &subject, gated: &gated, arguments: &[], setup: &setup, limits, end: None, observer: &|_| () };
        let checked = surroundings(api, scratch.path()).enter(|| {
            let (explored, sources) = (exploration::run(&task)?, Sources::of(&subject, &|_| ()));
            if !exploration::fails(&explored) {
                return Ok(None);
            }
            let concluded = exploration::conclude_in(&exploration::schedules(&task)?, &task, name.to_string(), &explored, &sources);
            let (checked, stored) = described(&task, concluded, explored, &sources);
            stored.map(|()| Some(checked))
        })?;
        let Some(checked) = checked else { continue };
        let mark = if kind == FailureKind::OutputMismatch { "not-atomic" } else { "not-concurrent" };
        let is_concurrent = finding.scenario.threads.len() > 1;
        let rule = format!("\"{}\" = \"{}\"", suspects.join("|"), if is_concurrent { mark } else { "skip" });
        let (function, place, scenario) = (suspect.name.clone(), suspect.place.clone(), table(api, finding));
        return Ok(Bug {
            function,
            place,
            kind,
            title,
            also_beside: also_beside.clone(),
            scenario,
            rule,
            source,
            program: subject.program.clone(),
            checked,
        });
    }
    Err(Failure::internal(format!("{title}, but not in its plain test {}", source.display())))
}

pub(super) fn title(api: &Api, finding: &Finding) -> (String, FailureKind) {
    let name = &api[finding.suspect].name;
    let mut others: Vec<&str> = finding.scenario.concurrent().map(|call| api[call.operation].short_name()).collect();
    others.iter().position(|other| *other == api[finding.suspect].short_name()).inspect(|at| _ = others.remove(*at));
    others.sort_unstable();
    others.dedup();
    let beside = if finding.scenario.threads.len() < 2 { "the object's own threads".to_owned() } else { others.join(" and ") };
    match finding.symptom {
        Symptom::Results(_) => (format!("{name} is not atomic beside {beside}"), FailureKind::OutputMismatch),
        Symptom::Fault { kind: FailureKind::DataRace, .. } => (format!("{name} races with {beside}"), FailureKind::DataRace),
        Symptom::Fault { kind, .. } => {
            (format!("{name} {} beside {beside}", if finding.symptom.is_hang() { "hangs" } else { "crashes" }), kind)
        }
    }
}
