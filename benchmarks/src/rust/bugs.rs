//! Published concurrency bugs of crates. The tests of `rust/bugs` must fail with the last affected version, and pass with the first fixed one.

use anyhow::{Context, Result};

use super::packages::Bench;
use crate::real::explored_suites::Test;
use crate::session::{Problems, chosen};
use crate::table::{Table, or_dash};

/// The `--timeout` of each search.
const SECONDS: &str = "10";

struct Bug {
    name: &'static str,
    advisory: &'static str,
    affected: &'static str,
    fixed: &'static str,
    features: &'static [&'static str],
    /// `--races`, for a data race that has no visible effect.
    flags: &'static [&'static str],
    /// Where the fixed version fails, if it has another real bug (benchmarks/trials.md).
    other_bug: Option<&'static str>,
}

const fn bug(name: &'static str, advisory: &'static str, affected: &'static str, fixed: &'static str) -> Bug {
    Bug { name, advisory, affected, fixed, features: &[], flags: &[], other_bug: None }
}

const BUGS: [Bug; 7] = [
    bug("crossbeam-channel", "RUSTSEC-2025-0024", "0.5.14", "0.5.15"),
    bug("crossbeam-deque", "RUSTSEC-2021-0093", "0.8.0", "0.8.1"),
    bug("internment", "RUSTSEC-2020-0017", "0.3.13", "0.4.0"),
    Bug { other_bug: Some("oneshot-0.1.12/src/lib.rs:455"), ..bug("oneshot", "RUSTSEC-2026-0005", "0.1.11", "0.1.12") },
    bug("spin", "RUSTSEC-2023-0031", "0.9.7", "0.9.8"),
    Bug { features: &["sync"], ..bug("tokio", "RUSTSEC-2021-0124", "1.13.0", "1.13.1") },
    Bug { flags: &["--races"], ..bug("thread_local", "RUSTSEC-2022-0006", "1.1.3", "1.1.4") },
];

pub(super) fn run(bench: &Bench<'_>) -> Result<Problems> {
    let mut table = Table::new(["crate", "advisory", "flags", "affected", "failure", "schedule", "seconds", "fixed", "result"]);
    let mut problems = Vec::new();
    for bug in chosen(&BUGS, bench.names, |bug| bug.name)? {
        let (affected, fixed) = (explore(bench, bug, bug.affected)?, explore(bench, bug, bug.fixed)?);
        let once_fixed = if bug.other_bug.is_some_and(|place| fixed.summary.contains(place)) { "failed" } else { "passed" };
        for (version, test, expected) in [(bug.affected, &affected, "failed"), (bug.fixed, &fixed, once_fixed)] {
            problems.extend((test.status != expected).then(|| format!("{} {version}: {}: {}", bug.name, test.status, test.summary)));
        }
        let failure = affected.result.as_ref().and_then(|result| result.failures.first());
        let kind = failure.map_or_else(|| "none".to_owned(), |failure| failure.kind.to_string());
        let (first, seconds) = (or_dash(failure.and_then(|failure| failure.first)), format!("{:.2}", affected.seconds));
        let result = format!("{}: {}", fixed.status, fixed.summary);
        table.row([bug.name, bug.advisory, &bug.flags.join(" "), bug.affected, &kind, &first, &seconds, bug.fixed, &result]);
    }
    print!("{table}");
    Ok(problems)
}

fn explore(bench: &Bench<'_>, Bug { name, features, flags, .. }: &Bug, version: &str) -> Result<Test> {
    let source = std::fs::read_to_string(format!("{}/rust/bugs/{name}.rs", env!("CARGO_MANIFEST_DIR")))?;
    // A yanked version can be had only by `--precise`.
    let dependency = format!("[dependencies]\n{name} = {{ version = '*', features = {features:?} }}\n");
    let package = bench.package(&format!("{name}-{}", version.replace('.', "-")), &source, &dependency)?;
    bench.cargo(&package).args(["update", name, "--precise", version]).succeed()?;
    bench.test(&package, &[&["--locked", "--timeout", SECONDS], *flags].concat())?.pop().context("no test")
}
