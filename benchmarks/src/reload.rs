//! The authentication-file reload bug of memcached 1.6.18, in the unmodified server: workers compare a login with the table of users
//! while the main thread frees and replaces it.
//!
//! The server is profiled under a passing test, and both builds get the same stress (`clients/memcached-reload.pl`).

use std::path::Path;

use anyhow::{Context, Result};
use serde::Deserialize;

use crate::child::Child;
use crate::cost::programs::{Compiler, Program};
use crate::real::outcome::Outcome;
use crate::real::{Environment, session};
use crate::table::Table;

const CLIENT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/clients/memcached-reload.pl");

#[derive(Debug, Deserialize)]
struct Counts {
    reloads: u64,
    logins: u64,
    wrong: u64,
}

/// The counts of both builds after so many profiled runs and reloads, and the reason if they do not show a repair.
pub fn run(environment: &Environment, runs: u32, reloads: u32) -> Result<(Table, Vec<String>)> {
    let original = Program::named("memcached")?.build(environment, Compiler::Atomfix)?;
    session::forget(&original)?;
    session::profile(environment, &original, &["--runs", &runs.to_string(), "--swap", "--", "perl", CLIENT, "./memcached", "test", "1"])?;
    let hardened = session::harden(environment, &original, &mut Outcome::default())?;
    let (before, after) = (stress(&original, reloads)?, stress(&hardened, reloads)?);
    let mut table = Table::new(["memcached 1.6.18", "reloads", "logins with a wrong password", "accepted"]);
    for (build, counts) in [("original", &before), ("hardened", &after)] {
        table.row([build.to_owned(), counts.reloads.to_string(), counts.logins.to_string(), counts.wrong.to_string()]);
    }
    let problem = match (before.wrong, after.wrong) {
        (_, 1..) => Some("the bug is left in the hardened server"),
        (0, 0) => Some("the original did not fail, so this run shows nothing; give more --reloads"),
        (1.., 0) => None,
    };
    Ok((table, problem.map(str::to_owned).into_iter().collect()))
}

fn stress(server: &Path, reloads: u32) -> Result<Counts> {
    let end = Child::new("perl", session::LIMIT).arg(CLIENT).arg(server).args(["stress", &reloads.to_string()]).run()?;
    serde_json::from_str(&end.stdout).with_context(|| format!("`{}` printed no counts: {}", end.shown, end.stderr))
}
