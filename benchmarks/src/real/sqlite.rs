//! SQLite's amalgamation, one unit of a quarter of a million lines, with a multithreaded client of ours: how long inference takes, and
//! whether the hardened client still finds every row.
//!
//! Not here: the speed of the hardened build.

use anyhow::Result;

use crate::child::Child;
use crate::session::{Environment, LIMIT, Problems};
use crate::source::debian;

/// Seconds within which inference must end.
const MOST_SECONDS: f64 = 60.0;
/// Memory that it may use at most, in bytes.
const MOST_BYTES: u64 = 4 << 30;

/// The client, linked with the amalgamation that SQLite's own makefile puts together.
const BUILD: &str = r#"./configure --disable-tcl --disable-readline; make sqlite3.c; cp "$CLIENTS/sqlite.c" client.c
    "$ATOMFIX" cc -O2 -g -DSQLITE_THREADSAFE=1 client.c sqlite3.c -o client -pthread -lm"#;

/// Builds, profiles and infers; then runs the hardened client. The time of `infer` includes its reading of the bitcode.
pub fn run(environment: &Environment) -> Result<Problems> {
    let folder = environment.work.join("sqlite");
    debian("sqlite3", "3.40.1").build(environment, &folder, BUILD)?;
    let client = folder.join("client");
    environment.profile(&client, 1, &["--runs", "3"])?;
    let infer = environment.on(&client, "infer")?.arg("--stats").succeed()?;
    Child::new(environment.harden(&client)?, LIMIT).within(&folder).succeed()?;
    let (seconds, processor, bytes) = (infer.wall.as_secs_f64(), infer.cpu.as_secs_f64(), infer.peak_memory);
    println!("SQLite 3.40.1: infer in {seconds:.1} s ({processor:.1} s of processor time), {} MiB\n{}", bytes >> 20, infer.stdout);
    let slow = (seconds > MOST_SECONDS).then(|| format!("sqlite: infer took {seconds:.1} s, more than {MOST_SECONDS} s"));
    Ok(slow.into_iter().chain((bytes > MOST_BYTES).then(|| format!("sqlite: infer used {bytes} bytes, more than {MOST_BYTES}"))).collect())
}
