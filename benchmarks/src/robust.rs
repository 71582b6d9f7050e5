//! Repeats the lock runtime's tests of waits and exits (`runtime-rt/lock/tests/programs`) any number of times.
//!
//! A full pass takes hours, so it can be interrupted: what is done is kept in a file, and counts again as long as archive and program
//! are the same.

#[path = "../../runtime-rt/lock/tests/runner/mod.rs"]
mod runner;

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use parking_lot::Mutex;

use crate::archive;
use crate::journal::{Journal, fingerprint};
use crate::session::{Environment, Problems, bundled, files_of};
use crate::table::Table;
use runner::{Extent, Outcome, Place, Program};

/// Runs of each program.
const RUNS: usize = 1000;

/// The runs that were made, their time, and what was wrong with the last one.
type Progress = (usize, Duration, Option<String>);

/// The progress of each program, by its name and the hash of its source.
struct Results(Mutex<Journal<Progress>>);

/// Runs the programs, and prints a line for each.
pub fn run(environment: &Environment) -> Result<Problems> {
    let (folder, scratch, programs) = (environment.folder("robust")?, tempfile::tempdir()?, bundled("../runtime-rt/lock/tests/programs"));
    let place = Place { programs, scratch: scratch.path().to_owned(), archive: archive::lock(&folder)? };
    let shared = Vec::from_iter(files_of(&place.programs)?.into_iter().filter(|path| is_shared(path)).chain([place.archive.clone()]));
    let results = Results(Mutex::new(Journal::open(folder.join(format!("results-{}.json", fingerprint(&shared)?)))?));
    let outcomes =
        runner::run_all(&place, &Extent { runs: RUNS, parallel: 2, only: String::new(), limit: Duration::from_secs(60) }, &results);
    let (mut table, mut problems) = (Table::new(["program", "runs", "seconds a run", "outcome"]), Vec::new());
    for outcome @ Outcome { name, runs, wrong, .. } in &outcomes {
        table.cells(&[name, runs, &each(outcome), &if wrong.is_some() { "WRONG" } else { "right" }]);
        problems.extend(wrong.as_ref().map(|wrong| format!("{name}, run {runs}: {wrong}")));
    }
    println!("{table}\n{} programs, {} runs", outcomes.len(), outcomes.iter().map(|outcome| outcome.runs).sum::<usize>());
    Ok(problems)
}

impl runner::Journal for Results {
    fn before(&self, program: &Program) -> Outcome {
        let (runs, took, wrong) = self.0.lock().get(&key(program)).cloned().unwrap_or_default();
        Outcome { name: program.name.clone(), runs, took, wrong }
    }

    fn note(&self, program: &Program, outcome: &Outcome) {
        if let Err(error) = self.0.lock().put(&key(program), (outcome.runs, outcome.took, outcome.wrong.clone())) {
            eprintln!("results are not kept: {error:#}");
        }
        let word = outcome.wrong.as_ref().map_or_else(|| "right".to_owned(), |wrong| format!("WRONG: {wrong}"));
        eprintln!("{}: {} of {RUNS} runs, {} s each, {word}", program.name, outcome.runs, each(outcome));
    }
}

fn key(program: &Program) -> String {
    format!("{} {}", program.name, fingerprint(&[&program.source]).unwrap_or_default())
}

/// Headers, tables and libraries, which are parts of programs.
fn is_shared(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.ends_with(".h") || name == "table.c" || name.starts_with("lib")
}

/// Seconds a run.
fn each(outcome: &Outcome) -> String {
    format!("{:.3}", outcome.took.as_secs_f64() / outcome.runs.max(1) as f64)
}
