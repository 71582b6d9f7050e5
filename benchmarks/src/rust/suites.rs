//! The tests that crates publish with their sources. None of them is known to have a bug, so each failure is to be examined.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};
use serde_json::Value;

use super::packages::Bench;
use crate::real::explored_suites;
use crate::session::{Problems, chosen, remove};
use crate::source;
use crate::table::Table;

struct Suite {
    name: &'static str,
    version: &'static str,
    /// Development dependencies that only its benchmarks need, and that take minutes to build.
    unneeded: &'static [&'static str],
    flags: &'static [&'static str],
}

const SUITES: [Suite; 4] = [
    Suite { name: "crossbeam-channel", version: "0.5.15", unneeded: &[], flags: &["--timeout", "300"] },
    Suite { name: "parking_lot", version: "0.12.5", unneeded: &[], flags: &["--timeout", "60"] },
    // Only its tests with rayon have threads.
    Suite { name: "dashmap", version: "6.1.0", unneeded: &[], flags: &["--timeout", "10", "--features", "rayon"] },
    Suite { name: "async-executor", version: "1.13.3", unneeded: &["criterion"], flags: &["--timeout", "30"] },
];

pub(super) fn run(bench: &Bench<'_>) -> Result<Problems> {
    let (mut table, mut all, mut problems) = (Table::new(explored_suites::HEAD), Vec::new(), Vec::new());
    for suite in chosen(&SUITES, bench.names, |suite| suite.name)? {
        let tests = bench.test(&unpack(bench, suite)?, suite.flags)?;
        let failed = tests.iter().filter(|test| test.status == "failed");
        problems.extend(failed.map(|test| format!("{}: to be examined: {}", test.name, test.summary)));
        table.row(explored_suites::row(&format!("{} {}", suite.name, suite.version), &tests));
        all.extend(tests);
    }
    table.row(explored_suites::row("all", &all));
    problems.extend(explored_suites::shortfall(&all));
    print!("{table}");
    Ok(problems)
}

/// A copy of the package as cargo downloads it, as a workspace of its own.
fn unpack(bench: &Bench<'_>, &Suite { name, version, unneeded, .. }: &Suite) -> Result<PathBuf> {
    let folder = bench.folder.join(format!("suite-{name}-{version}"));
    if folder.join("unpacked").exists() {
        return Ok(folder);
    }
    let user = bench.package("download", "", &format!("[dependencies]\n{name} = '={version}'\n"))?;
    let metadata: Value = serde_json::from_str(&bench.cargo(&user).args(["metadata", "--format-version", "1"]).succeed()?.stdout)?;
    let package = metadata["packages"].as_array().into_iter().flatten().find(|package| package["name"] == name);
    let manifest = PathBuf::from(package.and_then(|package| package["manifest_path"].as_str()).context("cargo did not download it")?);
    source::copy(manifest.parent().context("a manifest lies in a folder")?, &folder)?;
    fs::write(folder.join("Cargo.toml"), fs::read_to_string(manifest)? + "\n[workspace]\n")?;
    // dashmap pins its oldest supported release of Rust.
    remove(&folder.join("rust-toolchain.toml"))?;
    for dependency in unneeded {
        bench.cargo(&folder).args(["remove", "--dev", dependency]).succeed()?;
    }
    fs::write(folder.join("unpacked"), "")?;
    Ok(folder)
}
