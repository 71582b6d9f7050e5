//! `atomfix-bench`: reproduces every number that we publish, and prints the machine that it was taken on.
#![expect(clippy::print_stderr, clippy::print_stdout, reason = "a command-line tool talks to its user")]

mod check_speed;
mod suites;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use benchmarks::expect;
use benchmarks::real::outcome::Outcome;
use benchmarks::real::{self, Environment, Length};
use benchmarks::robust::{Earlier, Pass};
use benchmarks::{agreement, campaign, cost, locks, machine, mutation, robust, scale, score, table::Table};
use clap::{Parser, Subcommand};

#[derive(Parser)]
#[command(name = "atomfix-bench", version, about = "Reproduces every number that atomfix publishes")]
struct CommandLine {
    /// Use this atomfix command instead of the one beside this program
    #[arg(long, global = true, env = "ATOMFIX")]
    atomfix: Option<PathBuf>,
    /// Keep sources, builds and results in this folder [default: benchmarks/work]
    #[arg(long, global = true)]
    work: Option<PathBuf>,
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Score the kernels: one default profile for each of several seeds
    Kernels {
        /// Run the untouched programs a few times only
        #[arg(long)]
        short: bool,
        /// Take this many profiles of each kernel
        #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..))]
        seeds: u64,
        /// Make each profile of this many runs
        #[arg(long, default_value_t = 20)]
        runs: u32,
        /// Score this many kernels at a time
        #[arg(long, default_value = "1")]
        jobs: std::num::NonZeroUsize,
        /// Take the bug patterns only
        #[arg(long, conflicts_with = "names")]
        patterns: bool,
        /// Kernels to take; all if none is named
        names: Vec<String>,
    },
    /// Compare random litmus tests with RC11, and repair structures with one memory order weakened
    MemoryOrders(benchmarks::orders::Settings),
    /// Compare the strategies that predict with their papers
    Prediction {
        /// The table to measure
        part: benchmarks::prediction::Part,
    },
    /// Measure enforced properties: readers and writers, short-lived objects, and pbzip2
    Properties {
        /// Rounds of each measurement
        #[arg(long, default_value = "7")]
        rounds: std::num::NonZeroUsize,
    },
    /// Take memcached, pbzip2 and zstd through the whole chain
    Real {
        /// Do the same steps on little data
        #[arg(long)]
        short: bool,
        /// Measure each piece of work this often
        #[arg(long, default_value_t = 5)]
        rounds: usize,
        /// Programs to take: memcached, memcached-production, pbzip2, zstd; all if none is named, but for the second with --short
        names: Vec<String>,
    },
    /// Count schedules to the first bug with each change-aware heuristic
    Changes,
    /// Measure what hardening and profiling cost on real programs
    Cost(cost::report::Options),
    /// Measure small programs under load that were profiled with a test-sized input
    Load {
        /// Take the median of this many alternating runs
        #[arg(long, default_value_t = 9, value_parser = clap::value_parser!(u16).range(1..))]
        rounds: u16,
    },
    /// Migrate sleep-based tests, and compare their speed and flakiness
    Migration(benchmarks::migration::Options),
    /// Run `atomfix test` on the test suites of Debian's source packages
    ExploreSuites(real::explored_suites::Options),
    /// Count the bugs and false alarms of `atomfix api` on ten libraries of Debian
    Api(real::generated::Options),
    /// Run `cargo atomfix` on crates of crates.io
    Rust(benchmarks::rust::Options),
    /// Run the test suites of four projects, plain and hardened, and compare each test's result
    TestSuites {
        /// Projects to take: libuv, leveldb, xz, memcached; all if none is named
        names: Vec<String>,
    },
    /// Run the workload that `cost` profiles
    #[command(hide = true)]
    Drive { name: String, executable: PathBuf },
    /// Repair the authentication-file reload bug in the memcached 1.6.18 server, and stress both builds
    MemcachedReload {
        /// Profile this many runs of the test
        #[arg(long, default_value_t = 20)]
        runs: u32,
        /// Stress each build for this many reloads, one a second
        #[arg(long, default_value_t = 60)]
        reloads: u32,
    },
    /// Remove or split critical sections of real programs, and count the failing mutants that are repaired
    Mutants(mutation::score::Options),
    /// Plant bugs in Debian's source packages, and compare `atomfix test` with ThreadSanitizer on their own tests
    Planted(mutation::planted::Options),
    /// Plant bugs in Debian's source packages, harden each by the package's own tests, and count those that are gone under load
    Shipped(benchmarks::shipped::Options),
    /// Harden Debian's source packages by their own tests, and see which of their real bugs are gone under load
    ShippedReal {
        /// Packages to take; all if none is named
        names: Vec<String>,
    },
    /// Build five of Debian's source packages hardened, twice, and run their tests on the packaged files
    Packages {
        /// Packages to take: pixz, pigz, fstrm, nanomsg, wayland; all if none is named
        names: Vec<String>,
    },
    /// Explore three servers under their real clients, and repair bugs that are planted in them
    Servers(benchmarks::shipped::servers::Options),
    /// Damage right patches, and count the wrong ones that `fix --try` refuses
    DamagedPatches(benchmarks::damaged::Options),
    /// Find bugs in programs on prebuilt libraries, beside ThreadSanitizer
    Libraries(benchmarks::libraries::Options),
    /// Build pbzip2 with atomfix from Debian's source package, make data for it, and print the folder
    PreparePbzip2,
    /// Measure what injected locks cost beside others
    Locks,
    /// Inject random plans into kernels, pbzip2 and memcached: every run must end with a result of the original; goes on where it was
    /// interrupted
    Campaign {
        /// Do few runs of kernels alone
        #[arg(long)]
        short: bool,
        /// Where random plans come from
        #[arg(long, default_value_t = 1)]
        seed: u64,
        /// Make about this many runs in all
        #[arg(long, default_value_t = 10_000)]
        runs: usize,
        /// Programs to take: kernels, pbzip2, memcached; all if none is named
        names: Vec<String>,
    },
    /// Run the programs for every wait and every way out of a region, and judge results and counters; goes on where it was interrupted
    Robust {
        /// Run each this often
        #[arg(long, default_value_t = 1000)]
        runs: usize,
        /// Run so many programs at a time
        #[arg(long, default_value_t = 2)]
        parallel: usize,
        /// Count a run that takes longer than so many seconds as hanging
        #[arg(long, default_value_t = 60)]
        limit: u64,
        /// Forget what earlier passes over the same build found
        #[arg(long)]
        again: bool,
        /// Take only programs whose name contains this
        #[arg(default_value = "")]
        only: String,
    },
    /// Measure how inference grows with the program
    Scale {
        /// Functions of the generated programs
        #[arg(default_values_t = [1_000, 10_000, 100_000])]
        functions: Vec<usize>,
    },
    /// Infer for SQLite's amalgamation with a multithreaded client
    Sqlite,
    /// Find published bugs in unmodified sources of Debian 12, and harden the programs that show them
    DebianBugs {
        /// Explore each program for this many seconds
        #[arg(long, default_value_t = 30)]
        seconds: u64,
        /// Bugs to take: memcached-dropped, memcached-authfile, xz-damaged; all if none is named
        names: Vec<String>,
    },
    /// Explore pbzip2 and memcached by random schedules: every one must repeat itself
    RealSchedules {
        /// Explore each program this often
        #[arg(long, default_value_t = 1000)]
        schedules: u64,
    },
    /// Compare what searches find in random programs, compiled, with brute force
    RandomPrograms {
        /// Take so many programs, as data for one compiled interpreter
        #[arg(long, default_value_t = 10_000)]
        count: usize,
        /// Compile so many of them too
        #[arg(long, default_value_t = 200)]
        compiled: usize,
        /// The seed of the first program
        #[arg(long, default_value_t = 1)]
        seed: u64,
    },
    #[command(flatten)]
    Suites(suites::Command),
    /// Measure how many schedules a second are explored, and what partial order reduction saves
    CheckSpeed {
        /// Explore each kernel this often
        #[arg(long, default_value_t = 5)]
        rounds: usize,
    },
    /// Compare one thread under `check` with ThreadSanitizer, and explore a test with a long set-up
    GateSpeed,
    /// Compare `test` with ThreadSanitizer on stress tests with planted bugs
    Stress(real::stress::Options),
    /// Compare searches with the sandbox and without it
    Sandbox,
}

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    let line = CommandLine::parse();
    match run(&line) {
        Ok(problems) if problems.is_empty() => ExitCode::SUCCESS,
        Ok(problems) => {
            for problem in problems {
                eprintln!("atomfix-bench: {problem}");
            }
            ExitCode::FAILURE
        }
        Err(error) => {
            eprintln!("atomfix-bench: {error:#}");
            ExitCode::FAILURE
        }
    }
}

/// What was not as it should be. A command that was built anew meanwhile may be the cause, and is named then.
fn run(line: &CommandLine) -> Result<Vec<String>> {
    let atomfix = atomfix(line.atomfix.as_deref())?;
    let written = || std::fs::metadata(&atomfix).and_then(|file| file.modified()).ok();
    let before = written();
    let mut measured = measure(line, atomfix.clone());
    let replaced = format!("{} was replaced while this ran, which may be why: run it again", atomfix.display());
    match &mut measured {
        _ if written() == before => {}
        Ok(problems) if problems.is_empty() => {}
        Ok(problems) => problems.push(replaced),
        Err(_) => return measured.context(replaced),
    }
    measured
}

fn measure(line: &CommandLine, atomfix: PathBuf) -> Result<Vec<String>> {
    let work = std::path::absolute(line.work.clone().unwrap_or_else(|| Path::new(env!("CARGO_MANIFEST_DIR")).join("work")))?;
    if !matches!(line.command, Command::PreparePbzip2 | Command::Drive { .. }) {
        println!("machine: {}\n", machine::describe());
    }
    let full = || Environment { atomfix: atomfix.clone(), work: work.clone(), length: Length::Full, rounds: 1 };
    match &line.command {
        Command::Kernels { short, seeds, runs, jobs, patterns, names } => {
            let plain_runs = if *short { 10 } else { 100 };
            let settings = score::Settings { plain_runs, seeds: *seeds, profile_runs: *runs, ..Default::default() };
            Ok(kernels(&atomfix, &settings, if *patterns { expect::patterns()? } else { expect::named(names)? }, *jobs))
        }
        Command::Changes => {
            let (table, problems) = benchmarks::changes::run(&atomfix, &work)?;
            print!("{table}");
            Ok(problems)
        }
        Command::Cost(options) => {
            let environment = Environment { atomfix, work, length: Length::Full, rounds: 1 };
            let (table, problems) = cost::report::run(&environment, options, &|name| eprintln!("measuring {name}"))?;
            println!("{table}\n{}", cost::report::LEGEND);
            Ok(problems)
        }
        Command::Load { rounds } => {
            let table = cost::load::run(&Environment { atomfix, work, length: Length::Full, rounds: 1 }, (*rounds).into())?;
            println!("{table}\n{}", cost::load::LEGEND);
            Ok(Vec::new())
        }
        Command::Migration(options) => {
            let (table, problems) = benchmarks::migration::run(&atomfix, &work, options)?;
            print!("{table}");
            Ok(problems)
        }
        Command::ExploreSuites(options) => {
            let (table, problems) = real::explored_suites::run(&Environment { atomfix, work, length: Length::Full, rounds: 1 }, options)?;
            print!("{table}");
            Ok(problems)
        }
        Command::Api(options) => real::generated::run(atomfix, work, options, &|table| print!("{table}")),
        Command::Rust(options) => benchmarks::rust::run(&atomfix, &work, options, &|table| print!("{table}")),
        Command::TestSuites { names } => {
            let (table, problems) = real::test_suites::run(&Environment { atomfix, work, length: Length::Full, rounds: 1 }, names)?;
            print!("{table}");
            Ok(problems)
        }
        Command::Drive { name, executable } => cost::workload::drive(&work, name, executable).map(|()| Vec::new()),
        Command::MemcachedReload { runs, reloads } => {
            let (table, problems) =
                benchmarks::reload::run(&Environment { atomfix, work, length: Length::Full, rounds: 1 }, *runs, *reloads)?;
            print!("{table}");
            Ok(problems)
        }
        Command::Prediction { part } => {
            print!("{}", benchmarks::prediction::run(&atomfix, *part)?);
            Ok(Vec::new())
        }
        Command::Properties { rounds } => {
            let environment = Environment { atomfix, work, length: Length::Full, rounds: rounds.get() };
            benchmarks::enforcement::run(&environment, &|table| println!("{table}"))
        }
        Command::Real { short, rounds, names } => {
            let length = if *short { Length::Short } else { Length::Full };
            real_programs(&Environment { atomfix, work, length, rounds: *rounds }, names)
        }
        Command::Mutants(options) => mutation::score::run(&full(), options, &|line| println!("{line}")).map(shown),
        Command::Planted(options) => mutation::planted::run(&full(), options, &|line| println!("{line}")).map(shown),
        Command::Shipped(options) => benchmarks::shipped::run(&full(), options, &|line| println!("{line}")).map(shown),
        Command::ShippedReal { names } => benchmarks::shipped::real_bugs(&full(), names, &|line| println!("{line}")).map(shown),
        Command::Packages { names } => real::packages::run(&atomfix, &work, names, &|line| println!("{line}")).map(shown),
        Command::Servers(options) => benchmarks::shipped::servers::run(&full(), options, &|line| println!("{line}")).map(shown),
        Command::DamagedPatches(options) => benchmarks::damaged::run(&atomfix, &work, options, &|line| println!("{line}")),
        Command::Libraries(options) => benchmarks::libraries::run(&atomfix, &work, options, &|line| println!("{line}")),
        Command::Stress(options) => real::stress::run(&atomfix, &work, options, &|line| println!("{line}")),
        Command::PreparePbzip2 => {
            let environment = Environment { atomfix, work, length: Length::Short, rounds: 1 };
            println!("{}", real::pbzip2::prepare(&environment)?.display());
            Ok(Vec::new())
        }
        Command::MemoryOrders(settings) => benchmarks::orders::run(&atomfix, settings, &|text| print!("{text}")),
        Command::Locks => {
            let costs = locks::measure(&work)?;
            print!("{}", costs.table());
            Ok(costs.problems())
        }
        Command::Campaign { short, seed, runs, names } => {
            let length = if *short { Length::Short } else { Length::Full };
            let runs = if *short { SHORT_CAMPAIGN } else { *runs };
            fault_campaign(&Environment { atomfix, work, length, rounds: 1 }, *seed, runs, names)
        }
        Command::Robust { runs, parallel, limit, again, only } => {
            let earlier = if *again { Earlier::Forgotten } else { Earlier::Counts };
            let pass = Pass { runs: *runs, parallel: *parallel, limit: Duration::from_secs(*limit), only: only.clone(), earlier };
            let outcomes = robust::run(&work, &pass, &|line| eprintln!("{line}"))?;
            let (programs, runs) = outcomes.size();
            print!("{}\n{programs} programs, {runs} runs\n", outcomes.table());
            Ok(outcomes.problems())
        }
        Command::Scale { functions } => scaling(functions),
        Command::Sqlite => {
            let measured = real::sqlite::run(&Environment { atomfix, work, length: Length::Full, rounds: 1 })?;
            print!("{measured}");
            Ok(measured.problems())
        }
        Command::DebianBugs { seconds, names } => {
            let environment = Environment { atomfix, work, length: Length::Short, rounds: 1 };
            if let Some(unknown) = names.iter().find(|name| real::bugs::BUGS.iter().all(|bug| bug.client != **name)) {
                bail!("there is no bug '{unknown}'");
            }
            let mut rows = Vec::new();
            for bug in real::bugs::BUGS.iter().filter(|bug| names.is_empty() || names.iter().any(|name| name == bug.client)) {
                rows.push(real::bugs::find(&environment, bug, Duration::from_secs(*seconds)));
                println!("{}", rows.last().map(real::bugs::words_of).unwrap_or_default());
            }
            print!("{}", real::bugs::table(&rows));
            Ok(real::bugs::problems(&rows))
        }
        Command::RealSchedules { schedules } => {
            let environment = Environment { atomfix, work, length: Length::Short, rounds: 1 };
            let rows = real::schedules::explore(&environment, *schedules);
            print!("{}", real::schedules::table(&rows));
            Ok(real::schedules::problems(&rows))
        }
        Command::RandomPrograms { count, compiled, seed } => {
            random_programs(&atomfix, agreement::compare::Settings { seed: *seed, interpreted: *count, compiled: *compiled })
        }
        Command::Suites(command) => suites::run(&atomfix, command),
        Command::CheckSpeed { rounds } => check_speed::run(&atomfix, *rounds),
        Command::Sandbox => benchmarks::sandbox::measure(&atomfix).inspect(|(text, _)| println!("{text}")).map(|(_, problems)| problems),
        Command::GateSpeed => benchmarks::gate::measure(&atomfix).inspect(|(text, _)| println!("{text}")).map(|(_, problems)| problems),
    }
}

fn atomfix(named: Option<&Path>) -> Result<PathBuf> {
    let path = match named {
        Some(path) => path.to_owned(),
        None => std::env::current_exe()?.with_file_name("atomfix"),
    };
    std::fs::canonicalize(&path).with_context(|| format!("{}: build it with `cargo build --release -p atomfix`", path.display()))
}

fn kernels(atomfix: &Path, settings: &score::Settings, kernels: Vec<expect::Kernel>, jobs: std::num::NonZeroUsize) -> Vec<String> {
    let (mut problems, mut rows) = (Vec::new(), Vec::new());
    for (scored, kernel) in score::score_all(atomfix, &kernels, settings, jobs).into_iter().zip(kernels) {
        match &scored {
            Ok(scored) => problems.extend(scored.problems(&kernel).iter().map(|p| format!("{}: {p}", kernel.name))),
            Err(error) => problems.push(format!("{}: {error:#}", kernel.name)),
        }
        rows.push((kernel, scored.map(|scored| scored.examined)));
    }
    println!("{}\n{}", score::table(&rows), score::summary(&rows));
    problems
}

fn real_programs(environment: &Environment, names: &[String]) -> Result<Vec<String>> {
    type Benchmark = fn(&Environment) -> Result<Outcome>;
    let all: [(&str, Benchmark); 4] = [
        ("pbzip2", real::pbzip2::run),
        ("zstd", real::zstd::run),
        ("memcached", real::memcached::run),
        ("memcached-production", real::memcached::run_production),
    ];
    // The short form is a test of the chain, which takes the other build of the same program through it.
    let by_itself = |name: &str| environment.length == Length::Full || name != "memcached-production";
    if let Some(unknown) = names.iter().find(|name| all.iter().all(|(known, _)| known != name)) {
        bail!("there is no program '{unknown}'");
    }
    let mut problems = Vec::new();
    for (name, benchmark) in all.iter().filter(|(name, _)| names.iter().any(|wanted| wanted == name) || names.is_empty() && by_itself(name))
    {
        match benchmark(environment) {
            Ok(outcome) => {
                println!("{outcome}");
                problems.extend(outcome.problems());
            }
            Err(error) => problems.push(format!("{name}: {error:#}")),
        }
    }
    Ok(problems)
}

fn random_programs(atomfix: &Path, settings: agreement::compare::Settings) -> Result<Vec<String>> {
    println!("seeds from {}", settings.seed);
    let folder = tempfile::tempdir()?;
    let mut told = 0;
    let comparison = agreement::compare::compare(atomfix, folder.path(), settings, &mut |so_far| {
        for problem in &so_far.problems[told..] {
            eprintln!("{problem}");
        }
        told = so_far.problems.len();
        if so_far.interpreted.is_multiple_of(500) {
            eprintln!("{} programs, {} problems", so_far.interpreted, so_far.problems.len());
        }
    })?;
    println!("{comparison}");
    Ok(comparison.problems)
}

/// Runs of the short campaign.
const SHORT_CAMPAIGN: usize = 100;

fn fault_campaign(environment: &Environment, seed: u64, runs: usize, names: &[String]) -> Result<Vec<String>> {
    println!("seed {seed}\n");
    let outcome = campaign::whole::campaign(environment, &expect::kernels()?, seed, runs, names, &|line| eprintln!("{line}"))?;
    print!("{}", campaign::table(&outcome.tallies));
    println!("\n{}", campaign::Causes::of(&outcome.tallies));
    if let Some(kept) = outcome.kept {
        println!("programs and plans of what went wrong are in {}", kept.display());
    }
    Ok(outcome.tallies.into_iter().flat_map(|tally| tally.problems).collect())
}

/// Time divided by n log n may grow by this factor from the smallest program to the largest: caches are small.
const MOST_GROWTH: f64 = 2.0;

fn scaling(sizes: &[usize]) -> Result<Vec<String>> {
    let mut table = Table::new(["functions", "pairs seen", "locks", "processor time", "ns / (n log n)"]);
    let mut problems = Vec::new();
    let mut first = None;
    for &functions in sizes {
        let measured = scale::measure(functions)?;
        let per_size = measured.per_size();
        if per_size > *first.get_or_insert(per_size) * MOST_GROWTH {
            problems.push(format!("inference grows faster than n log n: {per_size:.0} ns at {functions} functions"));
        }
        if !measured.checked {
            problems.push(format!("{functions} functions: the checker rejects the plan"));
        }
        let time = format!("{:.2} s", measured.seconds);
        table.row([functions.to_string(), measured.pairs.to_string(), measured.locks.to_string(), time, format!("{per_size:.0}")]);
    }
    print!("{table}");
    Ok(problems)
}

fn shown((report, problems): (impl std::fmt::Display, Vec<String>)) -> Vec<String> {
    print!("\n{report}");
    problems
}
