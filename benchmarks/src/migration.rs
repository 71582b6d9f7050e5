//! Sleep-based tests before and after `atomfix migrate`: their speed, and their failures under load (`sleeps/README.md`).

use std::fs;
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use anyhow::{Context, Result};

use crate::child::{Child, Finished};
use crate::measure::{Cost, alternate, ratio};
use crate::session::{Environment, Problems, chosen, files_of, in_parallel};
use crate::table::Table;

const TESTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/sleeps");
const INCLUDE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../include");
const BUILD_LIMIT: Duration = Duration::from_secs(300);
const RUN_LIMIT: Duration = Duration::from_secs(20);
/// The geometric mean that Luo reports for sleep-based Java tests under EnforceMOP.
const LEAST_SPEEDUP: f64 = 5.6;
/// Timed runs of each version.
const ROUNDS: usize = 7;
/// How many copies of a test run at once under load.
const COPIES: usize = 8;

/// The command line.
#[derive(clap::Args, Debug)]
pub struct Options {
    /// Runs of each migrated test under load
    #[arg(long, default_value_t = 1000)]
    runs: usize,
    /// Tests to take; all if none is named
    names: Vec<String>,
}

/// Prints the table.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let mut table = Table::new(["test", "sleeps replaced", "with sleeps", "migrated", "speedup", "failed under load"]);
    let (mut speedups, mut problems) = (Vec::new(), Vec::new());
    for (name, file) in tests(options)? {
        let folder = environment.folder(&format!("migration/{name}"))?;
        let replaced = migrate(&environment.atomfix, &folder, &file)?;
        let costs = alternate(ROUNDS, &["before", "after"], |program| Child::new(folder.join(program), RUN_LIMIT).run().map(Cost::from))?;
        let (speedup, failures) = (ratio(costs[0].wall, costs[1].wall), failures_under_load(&folder.join("after"), options.runs)?);
        problems.extend(replaced.starts_with("0 ").then(|| format!("{name}: no sleep was replaced")));
        problems.extend(failures.first().map(|failure| format!("{name}: {}: {}", failure.status, failure.stderr)));
        let [before, after] = [0, 1].map(|way| format!("{:.1} ms", costs[way].wall.as_secs_f64() * 1e3));
        table.row([name, replaced, before, after, format!("{speedup:.1}x"), format!("{} of {}", failures.len(), options.runs)]);
        speedups.push(speedup);
    }
    let mean = (speedups.iter().map(|speedup| speedup.ln()).sum::<f64>() / speedups.len() as f64).exp();
    problems.extend((mean < LEAST_SPEEDUP).then(|| format!("the mean speedup is below {LEAST_SPEEDUP}x")));
    println!("{table}\ngeometric mean of {} speedups: {mean:.1}x", speedups.len());
    Ok(problems)
}

/// The name and file name of each chosen test.
fn tests(options: &Options) -> Result<Vec<(String, String)>> {
    let files = files_of(TESTS.as_ref())?.into_iter().filter_map(|path| Some(path.file_name()?.to_str()?.to_owned()));
    let all = files.filter_map(|file| Some((file.strip_suffix(".c").or(file.strip_suffix(".cpp"))?.to_owned(), file)));
    chosen(all, &options.names, |(name, _)| name)
}

/// Builds `before` and `after` in a folder. Returns how many sleeps were replaced, as `N of M`.
fn migrate(atomfix: &Path, folder: &Path, file: &str) -> Result<String> {
    fs::copy(Path::new(TESTS).join(file), folder.join(file))?;
    let command = |program: &Path| Child::new(program, BUILD_LIMIT).within(folder);
    let compile = |compiler: Child, out| compiler.args(["-O1", "-pthread", "-I", TESTS, "-I", INCLUDE, file, "-o", out]).succeed();
    let (gcc, wrapper) = if file.ends_with(".c") { ("gcc", "cc") } else { ("g++", "c++") };
    compile(command(gcc.as_ref()), "before")?;
    compile(command(atomfix).arg(wrapper), "captured")?;
    let migrated = command(atomfix).args(["migrate", "./captured"]).stdout(&folder.join("sleeps.patch")).succeed()?;
    command("patch".as_ref()).args(["-p1", "-i", "sleeps.patch"]).succeed()?;
    compile(command(gcc.as_ref()), "after")?;
    let summary = migrated.stderr.lines().find_map(|line| line.strip_prefix("replaced ")?.split(" sleep").next());
    summary.map(str::to_owned).with_context(|| format!("{file}: no summary in: {}", migrated.stderr))
}

fn failures_under_load(program: &Path, runs: usize) -> Result<Vec<Finished>> {
    let (cores, is_done) = (std::thread::available_parallelism()?.get(), AtomicBool::new(false));
    let ends = std::thread::scope(|scope| {
        for _ in 0..2 * cores {
            scope.spawn(|| {
                while !is_done.load(Relaxed) {
                    std::hint::spin_loop();
                }
            });
        }
        let ends = in_parallel(COPIES, &vec![(); runs], |()| Child::new(program, RUN_LIMIT).run());
        is_done.store(true, Relaxed);
        ends
    })?;
    ends.into_iter().filter(|end| !end.as_ref().is_ok_and(|end| end.status.success())).collect()
}
