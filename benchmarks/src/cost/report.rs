//! Profiles each program under its tests, hardens it with default flags, and measures it under load.
//!
//! Times are reported, not judged. A failing run, a different output, and a cycle through a certified lock are errors.

use std::fs;

use anyhow::{Context, Result, bail};
use model::hardening::Class;

use super::prepare::{self, Prepared};
use super::programs::{Compiler, Kind, PROGRAMS, Program};
use super::workload::Workload;
use super::{profiling, revocations};
use crate::measure::{Cost, alternate, ratio};
use crate::real::outcome::mebibytes;
use crate::real::{Environment, session};
use crate::table::Table;

/// What to measure.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// Take the median of this many alternating runs
    #[arg(long, default_value_t = 15, value_parser = clap::value_parser!(u16).range(1..))]
    rounds: u16,
    /// Measure with these numbers of threads
    #[arg(long, value_delimiter = ',', default_value = "2,8", value_parser = clap::value_parser!(u32).range(1..))]
    threads: Vec<u32>,
    /// Leave out the comparison of profiling with ThreadSanitizer, which needs a second build
    #[arg(long)]
    no_tsan: bool,
    /// Leave out the timing under load; with --no-tsan this only builds, profiles and hardens
    #[arg(long)]
    no_load: bool,
    /// Profile again, although an earlier run has kept its profile
    #[arg(long)]
    profile_again: bool,
    /// Programs to take: leveldb, memcached, sqlite, redis, x264, xz, zstd, pbzip2; all if none is named
    names: Vec<String>,
}

/// How to read the table.
pub const LEGEND: &str = "\
test: what was profiled, the project's own suite or a small input. certified: repairs whose pairs are all certified.
profile/TSan: one profiled run of the small input against one under ThreadSanitizer, wall (CPU).
seconds, MiB: the original's wall time and peak memory. wall, CPU: hardened / original. off=1: the same with all locks off, wall (CPU).
stayed on: precautions that never paused in a run. time on: their mean share of a run. revoked: holds, in all rounds.";

const OF_PROGRAM: [&str; 4] = ["program", "test", "certified", "profile/TSan"];
const OF_LOAD: [&str; 10] = ["threads", "seconds", "wall", "CPU", "off=1", "MiB", "MiB more", "stayed on", "time on", "revoked"];

/// The table, and what went wrong.
pub fn run(environment: &Environment, options: &Options, progress: &dyn Fn(&str)) -> Result<(Table, Vec<String>)> {
    let named = options.names.iter().map(|name| Program::named(name)).collect::<Result<Vec<_>>>()?;
    let mut report = Report { environment, options, table: Table::default(), problems: Vec::new() };
    let of_load = OF_LOAD.iter().filter(|_| !options.no_load);
    report.table.push(OF_PROGRAM.iter().chain(of_load).map(|&head| head.to_owned()).collect());
    for program in if named.is_empty() { PROGRAMS.iter().collect() } else { named } {
        progress(program.name);
        if let Err(error) = report.add(program) {
            report.problems.push(format!("{}: {error:#}", program.name));
        }
    }
    Ok((report.table, report.problems))
}

struct Report<'a> {
    environment: &'a Environment,
    options: &'a Options,
    table: Table,
    problems: Vec<String>,
}

impl Report<'_> {
    fn add(&mut self, program: &Program) -> Result<()> {
        let (environment, options) = (self.environment, self.options);
        let original = program.build(environment, Compiler::Atomfix)?;
        if options.profile_again {
            prepare::forget(environment, program, &original)?;
        }
        let builds = prepare::prepare(environment, program, original)?;
        let profiling = match options.no_tsan {
            true => "-".to_owned(),
            false => profiling::against_tsan(environment, program, &builds.original, options.rounds.into())?,
        };
        let test = if program.suite.is_some() { "suite" } else { "input" };
        let mut of_program = [program.name.to_owned(), test.to_owned(), revocations::certified_repairs(&builds.plan), profiling];
        if options.no_load {
            self.table.row(of_program);
            return Ok(());
        }
        for &threads in &options.threads {
            let load = Workload { program, work: &environment.work, threads, size: program.load };
            let of_load = self.compare(&load, &builds).with_context(|| format!("{threads} threads"))?;
            self.table.push(std::mem::take(&mut of_program).into_iter().chain(of_load).collect());
        }
        Ok(())
    }

    /// The cells under `OF_LOAD`.
    fn compare(&mut self, load: &Workload<'_>, Prepared { original, hardened, plan }: &Prepared) -> Result<[String; OF_LOAD.len()]> {
        let log = hardened.with_added_extension("stats");
        fs::write(&log, "")?;
        let run_hardened = |options: &str| {
            let cost = load.run(hardened, options)?.into();
            if load.program.kind == Kind::Filter
                && let Some(why) = session::difference(&original.with_added_extension("out"), &hardened.with_added_extension("out"))?
            {
                bail!(why);
            }
            Ok(cost)
        };
        let medians = alternate(
            self.options.rounds.into(),
            &mut [
                &mut || load.run(original, "").map(Cost::from),
                &mut || run_hardened(&format!("stats=1:log={}", log.display())),
                &mut || run_hardened("off=1"),
            ],
        )?;
        let counters = fs::read_to_string(&log)?;
        let mut problems = Vec::new();
        if counters.is_empty() && plan.of_class(Class::Precaution).next().is_some() {
            problems.push(format!("the hardened build wrote no counters to {}", log.display()));
        }
        let revoked = revocations::parse(&counters);
        for wrong in revoked.iter().filter(|revoked| revoked.contradicts(plan)) {
            problems.push(format!("lock{} is certified, but was revoked {} times ({})", wrong.lock, wrong.count, wrong.cause.name()));
        }
        self.problems.extend(problems.iter().map(|problem| format!("{}: {} threads: {problem}", load.program.name, load.threads)));

        let (before, after, off) = (medians[0], medians[1], medians[2]);
        let [stayed_on, time_on] = revocations::precautions_on(&counters);
        Ok([
            load.threads.to_string(),
            format!("{:.2}", before.wall.as_secs_f64()),
            format!("{:.2}", ratio(after.wall, before.wall)),
            format!("{:.2}", ratio(after.cpu, before.cpu)),
            format!("{:.2} ({:.2})", ratio(off.wall, before.wall), ratio(off.cpu, before.cpu)),
            format!("{:.0}", mebibytes(before.memory)),
            format!("{:.1}", mebibytes(after.memory) - mebibytes(before.memory)),
            stayed_on,
            time_on,
            revoked.iter().map(|revoked| revoked.count).sum::<u64>().to_string(),
        ])
    }
}
