//! Profiles each program on a small input with two threads, hardens it, and measures it on an input ten times larger.
//!
//! Times are reported, not judged. A failing run, a different output, and a cycle through a certified lock are errors.

use std::ffi::{OsStr, OsString};
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use model::repair::{Repair, Risk};

use super::programs::{Compiler, Kind, PROGRAMS, Program};
use super::revocations;
use super::workload::Workload;
use crate::child::Child;
use crate::measure::{Cost, alternate, ratio};
use crate::real::outcome::{Outcome, mebibytes};
use crate::real::{Environment, session};
use crate::table::Table;

/// What to measure.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// Take the median of this many alternating runs
    #[arg(long, default_value_t = 15, value_parser = clap::value_parser!(u16).range(1..))]
    rounds: u16,
    /// Measure with these numbers of threads
    #[arg(long, value_delimiter = ',', default_value = "1,2,8", value_parser = clap::value_parser!(u32).range(1..))]
    threads: Vec<u32>,
    /// Leave out the comparison of profiling with ThreadSanitizer, which needs a second build
    #[arg(long)]
    no_tsan: bool,
    /// Programs to take: leveldb, memcached, sqlite, redis, x264, xz, zstd, pbzip2; all if none is named
    names: Vec<String>,
}

/// The default of `profile` without `--swap`.
const PROFILED_RUNS: u32 = 20;

/// How to read the table.
pub const LEGEND: &str = "\
seconds: the original's wall time. wall, CPU, memory: hardened / original. revoked: holds, in all rounds.
implicated, race, race-free, unrun: pairs enforced / atomic pairs of that risk class.
profile/TSan: one profiled run of the small input against one under ThreadSanitizer, wall (CPU).";

/// The table, and what went wrong.
pub fn run(environment: &Environment, options: &Options, progress: &dyn Fn(&str)) -> Result<(Table, Vec<String>)> {
    let named = options.names.iter().map(|name| Program::named(name)).collect::<Result<Vec<_>>>()?;
    let table = Table::new([
        "program",
        "threads",
        "seconds",
        "wall",
        "CPU",
        "memory",
        "MiB more",
        "revoked",
        "precautions on",
        "predicted",
        "implicated",
        "race",
        "race-free",
        "unrun",
        "profile/TSan",
    ]);
    let mut report = Report { environment, options, table, problems: Vec::new() };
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
        let original = program.build(self.environment, Compiler::Atomfix)?;
        let small = Workload::profiled(program, &self.environment.work);
        session::forget(&original)?;
        let profiling = if self.options.no_tsan { "-".to_owned() } else { self.profiling(&small, &original)? };
        self.profile(&small, &original, PROFILED_RUNS, &[])?.run()?.succeeded()?;
        let hardened = session::harden(self.environment, &original, &mut Outcome::default())?;
        let plan = session::plan(&original)?;
        let [_, implicated, race, race_free, unrun] = Risk::ALL.map(|risk| share(&plan, risk));
        let predicted = plan.predicted_overhead().map_or_else(|| "-".to_owned(), |percent| format!("{:.2}", 1.0 + percent / 100.0));
        let mut of_program = [predicted, implicated, race, race_free, unrun, profiling];
        for &threads in &self.options.threads {
            let large = Workload { threads, size: 10 * small.size, ..small };
            let (before, after, revoked, precautions) = self.compare(&large, &original, &hardened, &plan)?;
            let [predicted, implicated, race, race_free, unrun, profiling] = std::mem::take(&mut of_program);
            self.table.row([
                program.name.to_owned(),
                threads.to_string(),
                format!("{:.2}", before.wall.as_secs_f64()),
                format!("{:.2}", ratio(after.wall, before.wall)),
                format!("{:.2}", ratio(after.cpu, before.cpu)),
                format!("{:.2}", mebibytes(after.memory) / mebibytes(before.memory)),
                format!("{:.1}", mebibytes(after.memory) - mebibytes(before.memory)),
                revoked.to_string(),
                precautions,
                predicted,
                implicated,
                race,
                race_free,
                unrun,
                profiling,
            ]);
        }
        Ok(())
    }

    /// The medians of both builds, the number of revocations, and the share of precautions that stayed on.
    fn compare(&mut self, workload: &Workload<'_>, original: &Path, hardened: &Path, plan: &Repair) -> Result<(Cost, Cost, u64, String)> {
        let log = hardened.with_added_extension("stats");
        fs::write(&log, "")?;
        let [mut before, mut after] = [original, hardened].map(|build| || workload.run(build).map(Cost::from));
        let medians = alternate(self.options.rounds.into(), &mut [&mut before, &mut after])?;
        let mut problems = Vec::new();
        if workload.program.kind == Kind::Filter {
            problems.extend(session::difference(&original.with_added_extension("out"), &hardened.with_added_extension("out"))?);
        }
        let counters = fs::read_to_string(&log)?;
        if counters.is_empty() && plan.locks.iter().any(|lock| lock.enabled) {
            problems.push(format!("the hardened build wrote no counters to {}", log.display()));
        }
        let revoked = revocations::parse(&counters);
        for wrong in revoked.iter().filter(|revoked| revoked.contradicts(plan)) {
            problems.push(format!("lock{} is certified, but was revoked {} times ({})", wrong.lock, wrong.count, wrong.cause.name()));
        }
        self.problems.extend(problems.iter().map(|problem| format!("{}, {} threads: {problem}", workload.program.name, workload.threads)));
        Ok((medians[0], medians[1], revoked.iter().map(|revoked| revoked.count).sum(), revocations::precautions_on(&counters)))
    }

    fn profile(&self, workload: &Workload<'_>, original: &Path, runs: u32, flags: &[&str]) -> Result<Child> {
        let profile = session::atomfix(self.environment, original.parent().context("a program lies in a folder")?, "profile");
        let profile = profile.arg(original).args(["--seed", "1", "--runs", &runs.to_string()]).args(flags);
        Ok(match workload.program.kind {
            Kind::Server { .. } => profile.args(["--swap", "--"]).args(self.driver(workload.program, original)?),
            Kind::Batch | Kind::Filter => profile.arg("--").args(workload.words(workload.program.arguments)?),
        })
    }

    fn driver(&self, program: &Program, executable: &Path) -> Result<Vec<OsString>> {
        let Environment { atomfix, work, .. } = self.environment;
        let this = std::env::current_exe()?;
        let words: [&dyn AsRef<OsStr>; 8] = [&this, &"--atomfix", atomfix, &"--work", work, &"drive", &program.name, &executable];
        Ok(words.map(|word| word.as_ref().to_owned()).into())
    }

    /// Compares `profile` without its experiments with as many runs under ThreadSanitizer. For a server, both sides include start-up and client.
    fn profiling(&self, workload: &Workload<'_>, original: &Path) -> Result<String> {
        // The first compiles the recording build, which is no more timed than ThreadSanitizer's.
        self.profile(workload, original, 1, &[])?.run()?.succeeded()?;
        let profiled = self.profile(workload, original, PROFILED_RUNS, &["--no-experiments"])?.run()?.succeeded()?;
        fs::remove_file(original.with_added_extension("atomfix").join("profile"))?;
        let sanitized = workload.program.build(self.environment, Compiler::ThreadSanitizer)?;
        let driver = self.driver(workload.program, &sanitized)?;
        let mut run = || match workload.program.kind {
            Kind::Server { .. } => session::cost(Child::new(&driver[0], session::LIMIT).args(&driver[1..])),
            Kind::Batch | Kind::Filter => workload.run(&sanitized).map(Cost::from),
        };
        let tsan = alternate(self.options.rounds.into(), &mut [&mut run])?[0];
        Ok(format!("{:.2} ({:.2})", ratio(profiled.wall / PROFILED_RUNS, tsan.wall), ratio(profiled.cpu / PROFILED_RUNS, tsan.cpu)))
    }
}

fn share(plan: &Repair, risk: Risk) -> String {
    match plan.shares.iter().find(|share| share.risk == risk) {
        Some(share) => format!("{}/{}", share.enforced, share.enforced + share.over_budget + share.waiting + share.other),
        None => "-".to_owned(),
    }
}
