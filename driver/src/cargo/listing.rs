//! Asks the test binaries for their tests, and has the suite explore the selected ones.

use std::process::{Command, Stdio};

use super::artifacts::{Binary, Role};
use super::filter::{Filter, Test};
use super::stage::Built;
use crate::base::child;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::suite::{self, Case, LISTING, Outcome, Tested};

/// Explores the tests that a build has, like [`suite::test`]. The options' `target` only names the suite in reports.
pub fn test(
    built: &Built,
    filter: &Filter,
    options: &suite::Options,
    observer: Observer<'_>,
    ended: &dyn Fn(&Outcome),
) -> Result<Tested, Failure> {
    let (mut cases, mut listed) = (Vec::new(), 0);
    for binary in &built.binaries {
        let tests = tests(binary, options.stop)?;
        listed += tests.len();
        cases.extend(tests.iter().filter(|test| filter.selects(test)).map(|test| case(built, binary, test, filter)));
    }
    if listed == 0 {
        let next = "add a #[test] that starts threads, or select other packages or targets; doctests are not explored";
        return Err(Failure::usage("the selected targets have no tests", next));
    }
    if cases.is_empty() {
        return Err(Failure::usage("the filter selects no test", "leave it out to see all names; it applies to the part after the space"));
    }
    if filter.is_open() && built.binaries.iter().any(|binary| binary.has_doctests) {
        observer(Event::Warning("note: doctests are not explored"));
    }
    suite::test_cases(options, &cases, observer, ended)
}

fn case(built: &Built, binary: &Binary, test: &Test, filter: &Filter) -> Case {
    let mut case = Case::of_program(binary.name.clone(), binary.path.clone(), binary.surroundings.clone());
    case.cargo_folder = Some(built.folder.clone());
    if binary.role == Role::Tests {
        case.name = format!("{} {}", binary.name, test.name);
        case.arguments = test.is_ignored.then_some("--ignored").into_iter().chain(["--exact", &test.name]).map(Into::into).collect();
    }
    case.excluded = match binary.role {
        Role::HostTests => Some("a procedural macro is built for the host"),
        _ => filter.ignores(test).then_some("ignored"),
    };
    case
}

fn tests(binary: &Binary, stop: fn() -> bool) -> Result<Vec<Test>, Failure> {
    if binary.role != Role::Tests {
        return Ok(vec![Test { name: binary.name.clone(), is_ignored: false }]);
    }
    let (all, ignored) = (list(binary, None, stop)?, list(binary, Some("--ignored"), stop)?);
    Ok(all.into_iter().map(|name| Test { is_ignored: ignored.contains(&name), name }).collect())
}

fn list(binary: &Binary, more: Option<&str>, stop: fn() -> bool) -> Result<Vec<String>, Failure> {
    let mut command = Command::new(&binary.path);
    command.args(["--list", "--format", "terse"]).args(more).stdin(Stdio::null());
    let ran = child::run_in(&binary.surroundings, &mut command, LISTING, stop)
        .ok()
        .filter(|ran| ran.status.is_some_and(|status| status.success()));
    let ran = ran.ok_or_else(|| {
        let next = format!("run `{} --list` to see why", binary.path.display());
        Failure::toolchain(format!("{}: it does not list its tests", binary.name), next)
    })?;
    Ok(ran.output.lines().filter_map(|line| line.strip_suffix(": test")).map(str::to_owned).collect())
}
