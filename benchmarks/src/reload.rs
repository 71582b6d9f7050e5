//! The authentication-file reload bug of memcached 1.6.18, in the unmodified server: workers compare a login with the table of users
//! while the main thread frees and replaces it.
//!
//! The server is profiled under a passing test, and both builds get the same stress (`clients/memcached-reload.pl`).

use std::path::Path;

use anyhow::{Context, Result};
use serde::Deserialize;

use crate::child::Child;
use crate::cost::programs::{Compiler, Program};
use crate::session;
use crate::session::{Environment, Problems};
use crate::table::Table;

const CLIENT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/clients/memcached-reload.pl");

/// The counts show a repair if they are less likely than this without one.
const SIGNIFICANCE: f64 = 0.01;

#[derive(Debug, Deserialize)]
struct Counts {
    reloads: u64,
    logins: u64,
    wrong: u64,
}

/// Prints the counts of both builds after so many reloads. It is a problem if they do not show a repair.
pub fn run(environment: &Environment, reloads: u32) -> Result<Problems> {
    let original = Program::named("memcached")?.build(environment, Compiler::Atomfix)?;
    session::forget(&original)?;
    environment.profile(&original, 1, &["--runs", "20", "--swap", "--", "perl", CLIENT, "./memcached", "test", "1"])?;
    let hardened = environment.harden(&original)?;
    let (before, after) = (stress(&original, reloads)?, stress(&hardened, reloads)?);
    let mut table = Table::new(["memcached 1.6.18", "reloads", "logins with a wrong password", "accepted", "throughput"]);
    for (build, counts) in [("original", &before), ("hardened", &after)] {
        // Reloads come once a second, so both builds are stressed for the same time.
        let throughput = format!("{:.2}", counts.logins as f64 / before.logins as f64);
        table.cells(&[&build, &counts.reloads, &counts.logins, &counts.wrong, &throughput]);
    }
    print!("{table}");
    Ok(problem(&before, &after).map(str::to_owned).into_iter().collect())
}

fn problem(before: &Counts, after: &Counts) -> Option<&'static str> {
    // If logins of both builds were equally likely to be accepted, this is the chance that all accepted ones are the original's.
    let by_chance = (before.logins as f64 / (before.logins + after.logins) as f64).powf(before.wrong as f64);
    match after.wrong {
        1.. => Some("the bug is left in the hardened server"),
        0 if by_chance < SIGNIFICANCE => None,
        0 => Some("the original failed too seldom for these counts to show a repair; give more --reloads"),
    }
}

fn stress(server: &Path, reloads: u32) -> Result<Counts> {
    let end = Child::new("perl", session::LIMIT).arg(CLIENT).arg(server).args(["stress", &reloads.to_string()]).run()?;
    serde_json::from_str(&end.stdout).with_context(|| format!("`{}` printed no counts: {}", end.shown, end.stderr))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_failures_or_a_slow_hardened_server_show_no_repair() {
        let counts = |(wrong, logins)| Counts { reloads: 60, logins, wrong };
        let shows_repair = |before, after| problem(&counts(before), &counts(after)).is_none();
        assert!(shows_repair((7, 30_000_000), (0, 30_000_000)));
        assert!(!shows_repair((7, 30_000_000), (0, 10_000_000)));
        assert!(!shows_repair((2, 29_500_000), (0, 10_200_000)));
        assert!(!shows_repair((0, 1000), (0, 1000)));
        assert!(!shows_repair((500, 1000), (1, 1000)));
    }
}
