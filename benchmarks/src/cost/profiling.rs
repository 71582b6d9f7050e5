//! Profiles a program's workload at the size of a test, and compares the time of that with ThreadSanitizer's.

use std::ffi::{OsStr, OsString};
use std::path::Path;

use anyhow::{Context, Result};

use super::programs::{Compiler, Kind, Program};
use super::workload::Workload;
use crate::child::Child;
use crate::measure::{Cost, alternate, ratio};
use crate::session::{Environment, LIMIT};

/// The default of `profile` without `--swap`.
const RUNS: u32 = 20;

/// `atomfix profile` for a workload, with these flags besides.
pub(super) fn command(environment: &Environment, workload: &Workload<'_>, original: &Path, seed: u16, flags: &[&str]) -> Result<Child> {
    let profile = environment.atomfix(original.parent().context("a program lies in a folder")?, "profile");
    let profile = profile.arg(original).args(["--seed", &seed.to_string()]).args(flags);
    Ok(match workload.program.kind {
        Kind::Server { .. } | Kind::Creator { .. } => profile.args(["--swap", "--"]).args(driver(environment, workload.program, original)?),
        Kind::Batch | Kind::Filter => profile.arg("--").args(workload.words(workload.program.arguments)?),
    })
}

fn driver(Environment { atomfix, work, .. }: &Environment, program: &Program, executable: &Path) -> Result<Vec<OsString>> {
    let this = std::env::current_exe()?;
    let words: [&dyn AsRef<OsStr>; 8] = [&this, &"--atomfix", atomfix, &"--work", work, &"drive", &program.name, &executable];
    Ok(words.map(|word| word.as_ref().to_owned()).into())
}

/// The time of `profile` without its experiments, for each run, over that of a run under ThreadSanitizer: wall (processor time).
/// For a server, both sides include start-up and client.
pub(super) fn against_tsan(environment: &Environment, program: &Program, original: &Path, rounds: usize) -> Result<String> {
    let workload = Workload::profiled(program, &environment.work);
    let sanitized = program.build(environment, Compiler::ThreadSanitizer)?;
    let profile = |runs: u32| command(environment, &workload, original, 1, &["--no-experiments", "--runs", &runs.to_string()])?.cost();
    // The first compiles the recording build, which is no more timed than ThreadSanitizer's.
    let profiled = profile(1).and_then(|_| profile(RUNS))?;
    let driver = driver(environment, program, &sanitized)?;
    let run = |(): &()| match program.kind {
        Kind::Server { .. } | Kind::Creator { .. } => Child::new(&driver[0], LIMIT).args(&driver[1..]).cost(),
        Kind::Batch | Kind::Filter => workload.run(&sanitized, "").map(Cost::from),
    };
    let tsan = alternate(rounds, &[()], run)?[0];
    Ok(format!("{:.2} ({:.2})", ratio(profiled.wall / RUNS, tsan.wall), ratio(profiled.cpu / RUNS, tsan.cpu)))
}
