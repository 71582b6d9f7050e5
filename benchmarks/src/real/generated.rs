//! `atomfix api` on unmodified libraries of Debian: its real bugs, and its false alarms without settings and with them.
//!
//! Every report that the catalog does not list as a real bug counts as a false alarm.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use serde::Deserialize;

use super::library_catalog::{LIBRARIES, Library, Package};
use super::session::{atomfix, shell};
use super::suite_catalog::PRELUDE;
use super::{Environment, Length, source};
use crate::table::Table;

/// The median library may have so many false alarms without settings.
const MOST_ALARMS: usize = 1;

/// The arguments of `api`.
#[derive(clap::Args)]
pub struct Options {
    /// Search each library for this many seconds
    #[arg(long, default_value_t = 10)]
    seconds: u32,
    /// Libraries to take; all if none is named
    names: Vec<String>,
}

#[derive(Deserialize)]
struct Report {
    tests: Vec<Tested>,
    bugs: Vec<Bug>,
}

#[derive(Deserialize)]
struct Tested {
    scenarios: u64,
}

#[derive(Deserialize)]
struct Bug {
    kind: String,
    location: String,
    message: String,
}

/// One run of `atomfix api`.
struct Searched {
    /// The types with an explored scenario.
    types: usize,
    scenarios: u64,
    real: usize,
    alarms: Vec<String>,
    processor_seconds: f64,
}

/// Tests the named libraries, or all, and shows the table. Returns what misses a target.
pub fn run(atomfix: PathBuf, work: PathBuf, options: &Options, show: &dyn Fn(&Table)) -> Result<Vec<String>> {
    let environment = &Environment { atomfix, work, length: Length::Full, rounds: 1 };
    if let Some(unknown) = options.names.iter().find(|name| LIBRARIES.iter().all(|library| library.name != **name)) {
        bail!("there is no library '{unknown}'");
    }
    let mut table =
        Table::new(["library", "types", "scenarios", "processor s", "real bugs", "false alarms", "settings", "then false alarms"]);
    let (mut alarms, mut problems) = (Vec::new(), Vec::new());
    for library in LIBRARIES.iter().filter(|library| options.names.is_empty() || options.names.iter().any(|name| name == library.name)) {
        match measure(environment, library, options.seconds) {
            Ok((first, second)) => {
                let last = second.as_ref().unwrap_or(&first);
                let (left, real) = (&last.alarms, first.real.max(last.real));
                problems.extend(left.iter().map(|message| format!("{}: to be examined: {message}", library.name)));
                let Searched { types, scenarios, processor_seconds, .. } = first;
                let mut row = vec![library.name.to_owned(), types.to_string(), scenarios.to_string(), format!("{processor_seconds:.0}")];
                row.extend([real, first.alarms.len(), library.settings.len(), left.len()].map(|count| count.to_string()));
                table.push(row);
                alarms.push(first.alarms.len());
            }
            Err(error) => problems.push(format!("{}: {error:#}", library.name)),
        }
    }
    show(&table);
    alarms.sort_unstable();
    let median = alarms.get(alarms.len() / 2).filter(|median| options.names.is_empty() && **median > MOST_ALARMS);
    problems.extend(median.map(|median| format!("the median library has {median} false alarms")));
    Ok(problems)
}

/// The run without settings, and the one with them if the library has any. The logs stay in its folder.
fn measure(environment: &Environment, library: &Library, seconds: u32) -> Result<(Searched, Option<Searched>)> {
    let (work, folder) = (&environment.work, environment.work.join(format!("api-{}", library.name)));
    let fetched = match library.package {
        Package::Source(name, version) => source::fetch(work, name, version)?,
        Package::Binary(name, version) => source::fetch_binary(work, name, version)?,
    };
    source::copy(&fetched, &folder)?;
    shell(environment, &folder, &format!("{PRELUDE}\n{}", library.build)).run()?.succeeded()?;
    let search = |name, settings| search(environment, library, &folder.join(name), settings, seconds);
    Ok((search("default", &[])?, (!library.settings.is_empty()).then(|| search("settings", library.settings)).transpose()?))
}

/// Its files are named `stem` and an extension.
fn search(environment: &Environment, library: &Library, stem: &Path, settings: &[&str], seconds: u32) -> Result<Searched> {
    let [config, json, log] = ["toml", "json", "log"].map(|extension| stem.with_extension(extension));
    fs::write(&config, format!("[api]\n{}\n", settings.join("\n")))?;
    let command = atomfix(environment, stem.parent().context("a file lies in a folder")?, "api").stdout(&log);
    let command = command.args(["--timeout", &seconds.to_string()]).arg("--config").arg(&config).arg("--json").arg(&json);
    let end = command.args(library.arguments.split(' ')).run()?;
    let report: Report = serde_json::from_slice(&fs::read(&json).with_context(|| format!("no report: {}", end.stderr.trim()))?)?;
    let types = report.tests.iter().filter(|tested| tested.scenarios > 0).count();
    if types == 0 {
        bail!("no scenario was explored; see {}", log.display());
    }
    let is_real =
        |bug: &Bug| library.real.iter().any(|(kind, part)| *kind == bug.kind && format!("{} {}", bug.message, bug.location).contains(part));
    let (real, alarms): (Vec<_>, Vec<_>) = report.bugs.into_iter().partition(is_real);
    Ok(Searched {
        types,
        scenarios: report.tests.iter().map(|tested| tested.scenarios).sum(),
        real: real.len(),
        alarms: alarms.into_iter().map(|bug| bug.message).collect(),
        processor_seconds: end.cpu.as_secs_f64(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_library_has_more_than_three_lines_of_settings() {
        for library in LIBRARIES {
            let rules: toml::Table = toml::from_str(&library.settings.join("\n")).expect("TOML");
            assert!(rules.len() <= 3, "{}", library.name);
        }
    }
}
