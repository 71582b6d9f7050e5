//! The case that users have: a program is profiled with a test-sized input, hardened with default flags, and then runs under load.
//!
//! The programs are those of `benchmarks/load`. Times are reported, not judged; a failing run of the hardened build is an error.

use std::path::Path;

use anyhow::{Context, Result};
use model::abi::ENV_OPTIONS;

use super::revocations::precautions_on;
use crate::child::Child;
use crate::measure::{Cost, alternate, mebibytes, ratio};
use crate::session;
use crate::session::{Environment, LIMIT, Problems, bundled, compiler_of};
use crate::table::Table;

/// Each source file, with the size of its test and of its load.
const PROGRAMS: [(&str, &str, &str); 10] = [
    ("task_pool.cpp", "50", "300000"),
    ("sharded_cache.c", "100", "2000000"),
    ("session_table.cpp", "50", "2000000"),
    ("split_ledger.c", "20", "5000000"),
    ("split_accessors.cpp", "20", "5000000"),
    ("forgotten_stack.c", "20", "2000000"),
    ("forgotten_registry.cpp", "20", "2000000"),
    ("unlocked_accounts.c", "20", "5000000"),
    ("unlocked_log.cpp", "20", "2000000"),
    ("ring_cursor.c", "20", "5000000"),
];

/// How to read the table.
const LEGEND: &str = "\
wall, CPU: hardened / source-level fix (the original where there is no bug). original, off=1: wall, against the same.
stayed on: precautions that never paused. time on: the mean share of the run in which a precaution was on.";

/// Prints the table, from medians of so many alternating runs.
pub fn run(environment: &Environment, rounds: usize) -> Result<Problems> {
    let mut table = Table::new(["program", "seconds", "wall", "CPU", "MiB more", "original", "off=1", "stayed on", "time on"]);
    let folder = environment.folder("load")?;
    for (name, test, load) in PROGRAMS {
        let source = bundled("load").join(name);
        let original = folder.join(source.file_stem().context("a source has a name")?);
        let fixed = original.with_added_extension("fixed");
        for (output, variant) in [(&original, "-UFIXED"), (&fixed, "-DFIXED")] {
            let compiler = environment.atomfix(&folder, compiler_of(&source));
            compiler.args(["-w", "-g", "-O2", "-pthread", variant]).arg(&source).arg("-o").arg(output).succeed()?;
        }
        session::forget(&original)?;
        environment.profile(&original, 1, &["--", test])?;
        let hardened = environment.harden(&original)?;

        let child = |program: &Path| Child::new(program, LIMIT).arg(load);
        // With its bug a build does all its work, and then reports a wrong result.
        let buggy = || child(&original).run().map(Cost::from);
        let off = || child(&hardened).env(ENV_OPTIONS, "off=1").run().map(Cost::from);
        let ways: [&dyn Fn() -> Result<Cost>; 4] = [&|| child(&fixed).cost(), &|| child(&hardened).cost(), &buggy, &off];
        let medians = alternate(rounds, &ways, |way| way())?;
        let counted = child(&hardened).env(ENV_OPTIONS, "stats=1").succeed()?;
        let (base, after) = (medians[0], medians[1]);
        let [stayed_on, time_on] = precautions_on(&counted.stderr);
        table.row([
            name.to_owned(),
            format!("{:.2}", base.wall.as_secs_f64()),
            format!("{:.2}", ratio(after.wall, base.wall)),
            format!("{:.2}", ratio(after.cpu, base.cpu)),
            format!("{:.1}", mebibytes(after.memory) - mebibytes(base.memory)),
            format!("{:.2}", ratio(medians[2].wall, base.wall)),
            format!("{:.2}", ratio(medians[3].wall, base.wall)),
            stayed_on,
            time_on,
        ]);
    }
    println!("{table}\n{LEGEND}");
    Ok(Vec::new())
}
