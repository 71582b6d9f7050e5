//! Published bugs in sources that Debian 12 ships, found by exploring a small program of ours that calls the unmodified code.
//!
//! Found means that `check` reports the failure, or a data race, at the place that is published; other failures are shown, and judge
//! nothing. Each program is then profiled and hardened, and the hardened build is explored too: nothing is claimed there.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use model::report::{Build, CheckResult, Failure, FailureKind};

use super::in_process;
use crate::session;
use crate::session::{Environment, Problems, chosen, noted};
use crate::source::Form;
use crate::table::{Table, or_dash};
use crate::verdict::{LEAST_SAMPLE, Verdict, result, words};

/// The `--timeout` of each search.
const SECONDS: &str = "30";

/// A bug and how to see it.
#[derive(Clone, Copy, Debug)]
struct Bug {
    /// Its name, which is that of the client.
    client: &'static str,
    /// What is explored.
    program: &'static str,
    /// Where it is published.
    published: &'static str,
    /// The failure that shows it.
    kind: FailureKind,
    /// The file where it shows.
    file: &'static str,
}

/// All of them.
const BUGS: [Bug; 3] = [
    Bug {
        client: "memcached-dropped",
        program: "memcached 1.6.18",
        published: "894974de30f6, in 1.6.19: a dropped entry was counted after the lock had been released",
        kind: FailureKind::Assert,
        file: "memcached-dropped.c",
    },
    Bug {
        client: "memcached-authfile",
        program: "memcached 1.6.18",
        published: "57934a1d01f7, in 1.6.42: users were looked up while their table was exchanged",
        kind: FailureKind::Assert,
        file: "memcached-authfile.c",
    },
    Bug {
        client: "xz-damaged",
        program: "liblzma 5.4.1",
        published: "CVE-2025-31115, in 5.8.1: a worker that met an error freed the input that was still being written",
        kind: FailureKind::Signal,
        file: "common.c",
    },
];

/// Prints what is found of each bug, and then the table.
pub fn run(environment: &Environment, names: &[String]) -> Result<Problems> {
    let (mut table, mut problems) =
        (Table::new(["client", "of", "found as", "at", "in schedule", "of", "covering", "hardened"]), Vec::new());
    for bug in chosen(&BUGS, names, |bug| bug.client)? {
        let seen = see(environment, bug, &mut table);
        noted(&mut problems, bug.client, seen);
    }
    print!("{table}");
    Ok(problems)
}

fn see(environment: &Environment, bug: &Bug, table: &mut Table) -> Result<()> {
    let explore = |program: &Path, more: &[&str]| {
        let check = environment.on(program, "check")?.args(["--strategy", "portfolio", "--timeout", SECONDS]).args(more);
        check.explore(&program.with_file_name("report.json"), &[])
    };
    let program = build(environment, bug, Form::Upstream)?;
    let races = result(&explore(&program, &["--races"])?, Build::Original)?.failures;
    session::forget(&program)?;
    environment.profile(&program, 1, &[])?;
    let report = explore(&environment.harden(&program)?, &[])?;
    let (original, hardened) = (result(&report, Build::Original)?, result(&report, Build::Hardened)?);
    let is_in_file = |failure: &Failure| failure.location.split(':').next().unwrap_or_default().ends_with(bug.file);
    let shown = original.failures.iter().find(|failure| failure.kind == bug.kind && is_in_file(failure));

    println!("{}: {}", bug.client, bug.published);
    shown.iter().flat_map(|failure| &failure.violations).for_each(|violation| println!("    pair: {violation}"));
    races.iter().filter(|race| race.kind == FailureKind::DataRace).for_each(|race| println!("    race: {}", race.message));
    println!("    original: {}\n    hardened: {}", words(&original), words(&hardened));
    let found = shown.map_or_else(|| "not found".to_owned(), |failure| failure.kind.to_string());
    let (place, first) = (or_dash(shown.map(|failure| &failure.location)), or_dash(shown.and_then(|failure| failure.first)));
    let after = Verdict::of(&without_lost_wake_ups(&original), &without_lost_wake_ups(&hardened), LEAST_SAMPLE);
    let after = format!("{after}, {}", hardened.coverage);
    table.cells(&[&bug.client, &bug.program, &found, &place, &first, &original.schedules, &original.coverage, &after]);
    if bug.client == "xz-damaged" {
        let fixed = result(&explore(&build(environment, bug, Form::Patched)?, &[])?, Build::Original)?;
        println!("    as Debian builds it: {}, {}", words(&fixed), fixed.coverage);
        ensure!(fixed.failures.is_empty(), "the fixed build fails");
    }
    println!();
    shown.map(drop).context("not found")
}

/// Debian's patches matter for liblzma alone: its bug is fixed by them.
fn build(environment: &Environment, bug: &Bug, form: Form) -> Result<PathBuf> {
    if bug.client == "xz-damaged" {
        let folder = environment.work.join(if matches!(form, Form::Patched) { "bugs-xz-fixed" } else { "bugs-xz" });
        return in_process::with_xz(environment, &folder, form, bug.client);
    }
    let folder = environment.work.join("bugs-memcached");
    if !folder.join("server.o").exists() {
        in_process::memcached(environment, &folder)?;
    }
    in_process::with_memcached(environment, &folder, bug.client)
}

/// None of these bugs is a lost wake-up, but memcached's logger has one besides. Any other failure may be the bug in another form.
fn without_lost_wake_ups(result: &CheckResult) -> CheckResult {
    let mut result = result.clone();
    result.failures.retain(|failure| failure.kind != FailureKind::LostWakeUp);
    result
}
