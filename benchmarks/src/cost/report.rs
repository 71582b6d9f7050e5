//! Profiles each program several times under its tests, hardens it with default flags by each profile, and measures the builds under load.
//!
//! Times are reported, not judged. A failing run, a different output, and a cycle through a certified lock are errors.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use model::plan::{Class, Plan};

use super::prepare::{self, Prepared};
use super::programs::{Compiler, Kind, PROGRAMS, Program, QUICK};
use super::workload::Workload;
use super::{profiling, revocations};
use crate::measure::{Cost, alternate, mebibytes, median, ratio};
use crate::session::{Environment, Problems, difference, in_parallel, noted, remove};
use crate::table::Table;

/// What to measure.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// Make this many profiles of each program, with the seeds from 1 on
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u16).range(1..))]
    profiles: u16,
    /// Take the median of this many alternating runs
    #[arg(long, default_value_t = 9, value_parser = clap::value_parser!(u16).range(1..))]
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
    /// Profile again, although an earlier run has kept its hardened builds
    #[arg(long)]
    profile_again: bool,
    /// Build, profile and harden this many programs at a time; timing starts when all are done
    #[arg(long, default_value = "1")]
    jobs: std::num::NonZeroUsize,
    /// Take the ten programs that are quickest to build
    #[arg(long, conflicts_with = "names")]
    quick: bool,
    /// Programs to take, as benchmarks/README.md names them; all if none is named
    names: Vec<String>,
}

/// How to read the table.
const LEGEND: &str = "\
test: what was profiled, the project's own suite or a small input. plans: how many of the profiles gave different locks.
certified: repairs whose pairs are all certified, in the first plan.
profile/TSan: one profiled run of the small input against one under ThreadSanitizer, wall (CPU).
seconds, MiB: the original's wall time and peak memory. wall, CPU: hardened / original, the median over the profiles (the worst).
off=1: the first build with all locks off, wall (CPU). MiB more: in the worst profile.
stayed on: precautions that never paused in a run. time on: their mean share of a run. revoked: holds. All three are of all runs.
always-on repairs: their number and variables, in the plan that has the most.";

const OF_PROGRAM: [&str; 5] = ["program", "test", "plans", "certified", "profile/TSan"];
const OF_LOAD: [&str; 10] = ["threads", "seconds", "wall", "CPU", "off=1", "MiB", "MiB more", "stayed on", "time on", "revoked"];

/// Prints the table.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let programs: Vec<_> = match &options.names[..] {
        [] if options.quick => QUICK.into_iter().map(Program::named).collect::<Result<_>>()?,
        [] => PROGRAMS.iter().collect(),
        names => names.iter().map(|name| Program::named(name)).collect::<Result<_>>()?,
    };
    let built = in_parallel(options.jobs.get(), &programs, |program| builds(environment, options, program))?;
    let table = Table::new(OF_PROGRAM.iter().chain(OF_LOAD.iter().filter(|_| !options.no_load)).chain(&["always-on repairs"]));
    let mut report = Report { environment, options, table, problems: Vec::new() };
    for (program, builds) in programs.into_iter().zip(built) {
        eprintln!("measuring {}", program.name);
        let added = builds.and_then(|builds| report.add(program, builds));
        noted(&mut report.problems, program.name, added);
    }
    println!("{}\n{LEGEND}", report.table);
    Ok(report.problems)
}

/// A program's original, and what its profiles gave.
struct Builds {
    original: PathBuf,
    /// The hardened builds that differ.
    builds: Vec<Prepared>,
    /// For each profile, the index of its build.
    of_profiles: Vec<usize>,
}

fn builds(environment: &Environment, options: &Options, program: &Program) -> Result<Builds> {
    let original = program.build(environment, Compiler::Atomfix)?;
    let (mut builds, mut of_profiles): (Vec<Prepared>, _) = (Vec::new(), Vec::new());
    for seed in 1..=options.profiles {
        if options.profile_again {
            remove(&prepare::results(environment, program, seed))?;
        }
        let new = prepare::prepare(environment, program, &original, seed).with_context(|| format!("seed {seed}"))?;
        let known = builds.iter().position(|build| build.is_like(&new));
        of_profiles.push(known.unwrap_or(builds.len()));
        builds.extend(known.is_none().then_some(new));
    }
    Ok(Builds { original, builds, of_profiles })
}

struct Report<'a> {
    environment: &'a Environment,
    options: &'a Options,
    table: Table,
    problems: Vec<String>,
}

impl Report<'_> {
    fn add(&mut self, program: &Program, Builds { original, builds, of_profiles }: Builds) -> Result<()> {
        let (environment, options) = (self.environment, self.options);
        let profiling = match options.no_tsan {
            true => "-".to_owned(),
            false => profiling::against_tsan(environment, program, &original, options.rounds.into())?,
        };
        let test = if program.suite.is_some() { "suite" } else { "input" };
        let certified = revocations::certified_repairs(&builds[0].plan);
        let mut of_program = [program.name.to_owned(), test.to_owned(), builds.len().to_string(), certified, profiling];
        let mut repairs = repairs(&builds);
        if options.no_load {
            self.table.row(of_program.into_iter().chain([repairs]));
            return Ok(());
        }
        for &threads in &options.threads {
            let load = Workload { program, work: &environment.work, threads, size: program.load };
            let of_load = self.compare(&load, &original, &builds, &of_profiles).with_context(|| format!("{threads} threads"))?;
            self.table.row(std::mem::take(&mut of_program).into_iter().chain(of_load).chain([std::mem::take(&mut repairs)]));
        }
        Ok(())
    }

    /// The cells under `OF_LOAD`. Each round runs the original once, and each build.
    fn compare(
        &mut self,
        load: &Workload<'_>,
        original: &Path,
        builds: &[Prepared],
        of_profiles: &[usize],
    ) -> Result<[String; OF_LOAD.len()]> {
        let log = |build: &Prepared| build.hardened.with_added_extension("stats");
        builds.iter().try_for_each(|build| fs::write(log(build), ""))?;
        let mut ways = vec![(original, String::new()), (&builds[0].hardened, "off=1".to_owned())];
        ways.extend(builds.iter().map(|build| (build.hardened.as_path(), format!("stats=1:log={}", log(build).display()))));
        let medians = alternate(self.options.rounds.into(), &ways, |(build, options)| {
            let cost = load.run(build, options)?.into();
            if load.program.kind == Kind::Filter
                && *build != original
                && let Some(why) = difference(&original.with_added_extension("out"), &build.with_added_extension("out"))?
            {
                bail!(why);
            }
            Ok(cost)
        })?;

        let mut all = String::new();
        for build in builds {
            let counters = fs::read_to_string(log(build))?;
            let at = format!("{}: {} threads", build.hardened.display(), load.threads);
            self.problems.extend(problems(&build.plan, &counters).iter().map(|problem| format!("{at}: {problem}")));
            all.push_str(&counters);
        }
        let (before, off, after) = (medians[0], medians[1], &medians[2..]);
        let spread = |of: &dyn Fn(Cost) -> f64| {
            let values = of_profiles.iter().map(|&build| of(after[build]));
            [median(values.clone()), values.reduce(f64::max)].map(|value| value.unwrap_or(f64::NAN))
        };
        let shown = |[median, worst]: [f64; 2]| format!("{median:.2} ({worst:.2})");
        let [stayed_on, time_on] = revocations::precautions_on(&all);
        Ok([
            load.threads.to_string(),
            format!("{:.2}", before.wall.as_secs_f64()),
            shown(spread(&|after| ratio(after.wall, before.wall))),
            shown(spread(&|after| ratio(after.cpu, before.cpu))),
            shown([ratio(off.wall, before.wall), ratio(off.cpu, before.cpu)]),
            format!("{:.0}", mebibytes(before.memory)),
            format!("{:.1}", spread(&|after| mebibytes(after.memory) - mebibytes(before.memory))[1]),
            stayed_on,
            time_on,
            revocations::parse(&all).iter().map(|revoked| revoked.count).sum::<u64>().to_string(),
        ])
    }
}

/// The number and the variables of the repairs, in the plan that has the most.
fn repairs(builds: &[Prepared]) -> String {
    let variables = builds.iter().map(|build| build.plan.of_class(Class::Repair).map(|lock| lock.variable.as_str()).collect::<Vec<_>>());
    let most = variables.max_by_key(Vec::len).unwrap_or_default();
    if most.is_empty() { "0".to_owned() } else { format!("{}: {}", most.len(), most.join("; ")) }
}

/// What the counters of a build's runs show to be wrong.
fn problems(plan: &Plan, counters: &str) -> Vec<String> {
    let is_silent = counters.is_empty() && plan.of_class(Class::Precaution).next().is_some();
    let wrong = revocations::parse(counters).into_iter().filter(|revoked| revoked.contradicts(plan));
    let wrong =
        wrong.map(|wrong| format!("lock{} is certified, but was revoked {} times ({})", wrong.lock, wrong.count, wrong.cause.name()));
    wrong.chain(is_silent.then(|| "it wrote no counters".to_owned())).collect()
}
