//! `atomfix api` on unmodified libraries of Debian: its real bugs, and its false alarms without settings and with them.
//!
//! Every report that the catalog does not list as a real bug counts as a false alarm.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use serde::Deserialize;

use super::library_catalog::{LIBRARIES, Library};
use super::suite_catalog::PRELUDE;
use crate::measure::median;
use crate::session::{Environment, Problems, chosen, noted};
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

/// Tests the named libraries, or all, and prints the table.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let mut table =
        Table::new(["library", "types", "scenarios", "processor s", "real bugs", "false alarms", "settings", "then false alarms"]);
    let (mut alarms, mut problems) = (Vec::new(), Vec::new());
    for library in chosen(&LIBRARIES, &options.names, |library| library.name)? {
        let Some((first, second)) = noted(&mut problems, library.name, measure(environment, library, options.seconds)) else { continue };
        let last = second.as_ref().unwrap_or(&first);
        let (left, real, time) = (&last.alarms, first.real.max(last.real), format!("{:.0}", first.processor_seconds));
        problems.extend(left.iter().map(|message| format!("{}: to be examined: {message}", library.name)));
        table.cells(&[
            &library.name,
            &first.types,
            &first.scenarios,
            &time,
            &real,
            &first.alarms.len(),
            &library.settings.len(),
            &left.len(),
        ]);
        alarms.push(first.alarms.len());
    }
    print!("{table}");
    let median = median(alarms).filter(|&median| options.names.is_empty() && median > MOST_ALARMS);
    problems.extend(median.map(|median| format!("the median library has {median} false alarms")));
    Ok(problems)
}

/// The run without settings, and the one with them if the library has any. The logs stay in its folder.
fn measure(environment: &Environment, library: &Library, seconds: u32) -> Result<(Searched, Option<Searched>)> {
    let folder = environment.work.join(format!("api-{}", library.name));
    library.package.build(environment, &folder, &format!("{PRELUDE}\n{}", library.build))?;
    let search = |name, settings| search(environment, library, &folder.join(name), settings, seconds);
    Ok((search("default", &[])?, (!library.settings.is_empty()).then(|| search("settings", library.settings)).transpose()?))
}

/// Its files are named `stem` and an extension.
fn search(environment: &Environment, library: &Library, stem: &Path, settings: &[&str], seconds: u32) -> Result<Searched> {
    let [config, json, log] = ["toml", "json", "log"].map(|extension| stem.with_extension(extension));
    fs::write(&config, format!("[api]\n{}\n", settings.join("\n")))?;
    let command = environment.atomfix(stem.parent().context("a file lies in a folder")?, "api").stdout(&log);
    let command = command.args(["--timeout", &seconds.to_string()]).arg("--config").arg(&config).arg("--json").arg(&json);
    let end = command.args(library.arguments.split(' ')).run()?;
    let report: Report = end.json(&json)?;
    let types = report.tests.iter().filter(|tested| tested.scenarios > 0).count();
    ensure!(types > 0, "no scenario was explored; see {}", log.display());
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
