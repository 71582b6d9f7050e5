//! C and C++ programs linked with the archive, each run under a time limit, with counters as expected. What they say of
//! themselves is explained in `runner`.

mod runner;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use runner::{Extent, Journal, Outcome, Place, Program, run_all};

const PARALLEL: usize = 6;
const LIMIT: Duration = Duration::from_secs(60);

fn here() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// With the archive as the tool embeds it.
fn place(folder: &str) -> Place {
    let scratch = Path::new(env!("CARGO_TARGET_TMPDIR")).join(folder);
    let archive = scratch.join("libatomfix_rt_lock.a");
    fs::create_dir_all(&scratch).and_then(|()| fs::write(&archive, archives::LOCK.content)).expect("the scratch folder is writable");
    Place { programs: here().join("tests/programs"), scratch, archive }
}

/// Keeps nothing from one test to the next.
struct Forgetful;

impl Journal for Forgetful {
    fn before(&self, program: &Program) -> Outcome {
        Outcome { name: program.name.clone(), ..Outcome::default() }
    }

    fn note(&self, _: &Program, _: &Outcome) {}
}

#[test]
fn programs_end_with_the_right_result_and_counters() {
    check(&place("once"), 1);
}

#[test]
fn programs_end_the_same_in_repeated_runs() {
    check(&place("repeated"), 5);
}

fn check(place: &Place, runs: usize) {
    let only = std::env::var("PROGRAM").unwrap_or_default();
    let runs = std::env::var("RUNS").ok().and_then(|runs| runs.parse().ok()).unwrap_or(runs);
    let outcomes = run_all(place, &Extent { runs, parallel: PARALLEL, only, limit: LIMIT }, &Forgetful);
    let wrong = outcomes.iter().filter_map(|outcome| {
        let Outcome { name, runs, took, wrong } = outcome;
        wrong.as_ref().map(|wrong| format!("{name}, run {runs} after {took:.1?}: {wrong}"))
    });
    let complaints: Vec<String> = wrong.collect();
    assert!(complaints.is_empty(), "{}", complaints.join("\n"));
    if std::env::var_os("PROGRAM").is_none() {
        let objects: Vec<PathBuf> = outcomes.iter().map(|outcome| place.scratch.join(format!("{}.o", outcome.name))).collect();
        let called = symbols(&["--undefined-only"], &objects);
        let uncalled: Vec<String> = symbols(&["--defined-only", "--extern-only"], std::slice::from_ref(&place.archive))
            .into_iter()
            .filter_map(|door| door.strip_prefix("__atomfix_instead_of_").map(str::to_owned))
            .filter(|name| !called.contains(name) && !UNCALLED.iter().any(|start| name.starts_with(start)))
            .collect();
        assert!(uncalled.is_empty(), "no program calls {}", uncalled.join(", "));
    }
}

/// How the names of functions begin that not every machine has: those of newer versions of glibc, and those of libc++.
const UNCALLED: [&str; 2] = ["__isoc23_", "_ZNSt3__1"];

/// The symbols of these files.
fn symbols(which: &[&str], files: &[PathBuf]) -> BTreeSet<String> {
    let listed =
        Command::new("llvm-nm-22").args(["--format=just-symbols", "--quiet"]).args(which).args(files).output().expect("llvm-nm-22 starts");
    assert!(listed.status.success(), "{}", String::from_utf8_lossy(&listed.stderr));
    String::from_utf8_lossy(&listed.stdout).lines().map(str::to_owned).collect()
}
