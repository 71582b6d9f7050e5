//! The servers that a command starts, each as a test under its recorded clients.

use std::path::PathBuf;
use std::time::Duration;

use explorer::runner::surroundings::Surroundings;

use super::case::Case;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::servers::{self, Server};
use crate::suite::options::Options;

/// Those of `--swap`.
pub(crate) fn named(options: &Options, observer: Observer<'_>) -> Result<Vec<Case>, Failure> {
    let servers = servers::record(&options.target, &options.arguments, options.timeout, options.stop, observer)?;
    let name = options.target.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let command = Case { arguments: options.arguments.clone(), ..Case::of_program(name, "/usr/bin/env".into(), Surroundings::default()) };
    let mut cases = cases(&command, servers, observer);
    if cases.len() > 1 {
        (1..).zip(&mut cases).for_each(|(number, case)| case.name = format!("{} #{number}", case.name));
    }
    Ok(cases)
}

/// Those among the `programs` of a suite's script.
pub(super) fn among(
    options: &Options,
    script: &Case,
    programs: &[PathBuf],
    limit: Duration,
    observer: Observer<'_>,
) -> Result<Vec<Case>, Failure> {
    let command = Vec::from_iter([script.program.clone().into()].into_iter().chain(script.arguments.clone()));
    let servers = servers::of(programs, (&command, &script.surroundings), limit, options.stop, observer)?;
    Ok(cases(script, servers.0, observer))
}

fn cases(script: &Case, servers: Vec<Server>, observer: Observer<'_>) -> Vec<Case> {
    let case = |Server { program, arguments, .. }| {
        let case = Case { program, has_run: true, surroundings: Surroundings::default(), ..script.clone() };
        arguments.map(|arguments| Case { arguments, ..case.clone() }).unwrap_or_else(|why| {
            observer(Event::Warning(&why.to_string()));
            Case { arguments: Vec::new(), script: Some(script.clone().into()), ..case }
        })
    };
    let mut cases = Vec::from_iter(servers.into_iter().map(case));
    cases.dedup();
    cases
}
