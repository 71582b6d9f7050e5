//! `atomfix-bench`: reproduces every number that we publish, and prints the machine that it was taken on.
#![expect(clippy::print_stderr, clippy::print_stdout, reason = "a command-line tool talks to its user")]

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, Result};
use benchmarks::session::{Environment, Problems};
use benchmarks::{
    agreement, campaign, changes, check_speed, cost, counts, damaged, enforcement, gate, libraries, locks, machine, migration,
};
use benchmarks::{mutation, orders, prediction, real, reload, robust, rust, sandbox, score, sct, shipped};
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
    Kernels(score::Options),
    /// Compare random litmus tests with RC11, and repair structures with one memory order weakened
    MemoryOrders(orders::Settings),
    /// Compare the strategies that predict with their papers
    Prediction {
        /// The table to measure
        part: prediction::Part,
    },
    /// Measure enforced properties: readers and writers, short-lived objects, and pbzip2
    Properties,
    /// Take memcached, pbzip2 and zstd through the whole chain
    Real(real::chain::Options),
    /// Count schedules to the first bug with each change-aware heuristic
    Changes,
    /// Measure what hardening and profiling cost on real programs
    Cost(cost::report::Options),
    /// Migrate sleep-based tests, and compare their speed and flakiness
    Migration(migration::Options),
    /// Run `atomfix test` on the test suites of Debian's source packages
    ExploreSuites(real::explored_suites::Options),
    /// Count the bugs and false alarms of `atomfix api` on ten libraries of Debian
    Api(real::generated::Options),
    /// Run `cargo atomfix` on crates of crates.io
    Rust(rust::Options),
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
        /// Stress each build for this many reloads, one a second
        #[arg(long, default_value_t = 60)]
        reloads: u32,
    },
    /// Remove or split critical sections of real programs, and count the failing mutants that are repaired
    Mutants(mutation::score::Options),
    /// Plant bugs in Debian's source packages, and compare `atomfix test` with ThreadSanitizer on their own tests
    Planted(mutation::planted::Options),
    /// Plant bugs in Debian's source packages, harden each by the package's own tests, and count those that are gone under load
    Shipped(shipped::Options),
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
    Servers(shipped::servers::Options),
    /// Harden whole programs, and report what every lock costs beside the planted bugs that are gone
    Whole(shipped::whole::Options),
    /// Damage right patches, and count the wrong ones that `fix --try` refuses
    DamagedPatches(damaged::Options),
    /// Find bugs in programs on prebuilt libraries, beside ThreadSanitizer
    Libraries(libraries::Options),
    /// Measure what injected locks cost beside others
    Locks,
    /// Inject random plans into kernels, pbzip2 and memcached: every run must end with a result of the original; goes on where it was
    /// interrupted
    Campaign {
        /// Do few runs of kernels alone
        #[arg(long)]
        short: bool,
    },
    /// Run the programs for every wait and every way out of a region, and judge results and counters; goes on where it was interrupted
    Robust,
    /// Find published bugs in unmodified sources of Debian 12, and harden the programs that show them
    DebianBugs {
        /// Bugs to take: memcached-dropped, memcached-authfile, xz-damaged; all if none is named
        names: Vec<String>,
    },
    /// Explore pbzip2 and memcached by random schedules: every one must repeat itself
    RealSchedules,
    /// Compare what searches find in random programs, compiled, with brute force
    RandomPrograms {
        /// Take so many programs, as data for one compiled interpreter
        #[arg(long, default_value_t = 10_000)]
        count: usize,
        /// Compile so many of them too
        #[arg(long, default_value_t = 200)]
        compiled: usize,
    },
    /// Find the bugs of SCTBench's programs, strategy by strategy
    Sct(sct::search::Options),
    /// Harden SCTBench's programs and explore both builds
    SctHarden(sct::Built),
    /// Measure how many schedules of SCTBench's small programs a second are explored
    SctSpeed(sct::Built),
    /// Hold the executions that `dpor` explores against the counts of GenMC's own tests
    Genmc(sct::Built),
    /// Hold the executions that `dpor` explores against the counts of Nidhugg's own tests
    Nidhugg(sct::Built),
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
    let problems = run(&CommandLine::parse()).unwrap_or_else(|error| vec![format!("{error:#}")]);
    for problem in &problems {
        eprintln!("atomfix-bench: {problem}");
    }
    if problems.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// What was not as it should be. A command that was built anew meanwhile may be the cause, and is named then.
fn run(line: &CommandLine) -> Result<Problems> {
    let atomfix = atomfix(line.atomfix.as_deref())?;
    let work = std::path::absolute(line.work.clone().unwrap_or_else(|| Path::new(env!("CARGO_MANIFEST_DIR")).join("work")))?;
    let written = || std::fs::metadata(&atomfix).and_then(|file| file.modified()).ok();
    let before = written();
    let mut measured = measure(&line.command, &Environment { atomfix: atomfix.clone(), work });
    let replaced = format!("{} was replaced while this ran, which may be why: run it again", atomfix.display());
    match &mut measured {
        _ if written() == before => {}
        Ok(problems) if problems.is_empty() => {}
        Ok(problems) => problems.push(replaced),
        Err(_) => return measured.context(replaced),
    }
    measured
}

fn measure(command: &Command, environment: &Environment) -> Result<Problems> {
    if !matches!(command, Command::Drive { .. }) {
        println!("machine: {}\n", machine::describe());
    }
    match command {
        Command::Kernels(options) => score::run(environment, options),
        Command::MemoryOrders(settings) => orders::run(&environment.atomfix, settings, &|text| print!("{text}")),
        Command::Prediction { part } => prediction::run(environment, *part),
        Command::Properties => enforcement::run(environment),
        Command::Real(options) => real::chain::run(environment, options),
        Command::Changes => changes::run(environment),
        Command::Cost(options) => cost::report::run(environment, options),
        Command::Migration(options) => migration::run(environment, options),
        Command::ExploreSuites(options) => real::explored_suites::run(environment, options),
        Command::Api(options) => real::generated::run(environment, options),
        Command::Rust(options) => rust::run(environment, options),
        Command::TestSuites { names } => real::test_suites::run(environment, names),
        Command::Drive { name, executable } => cost::workload::drive(&environment.work, name, executable),
        Command::MemcachedReload { reloads } => reload::run(environment, *reloads),
        Command::Mutants(options) => mutation::score::run(environment, options),
        Command::Planted(options) => mutation::planted::run(environment, options),
        Command::Shipped(options) => shipped::run(environment, options),
        Command::ShippedReal { names } => shipped::real_bugs(environment, names),
        Command::Packages { names } => real::packages::run(environment, names),
        Command::Servers(options) => shipped::servers::run(environment, options),
        Command::Whole(options) => shipped::whole::run(environment, options),
        Command::DamagedPatches(options) => damaged::run(environment, options),
        Command::Libraries(options) => libraries::run(environment, options),
        Command::Locks => locks::run(environment),
        Command::Campaign { short } => campaign::whole::run(environment, *short),
        Command::Robust => robust::run(environment),
        Command::DebianBugs { names } => real::bugs::run(environment, names),
        Command::RealSchedules => real::schedules::run(environment),
        Command::RandomPrograms { count, compiled } => {
            random_programs(&environment.atomfix, agreement::compare::Settings { seed: 1, interpreted: *count, compiled: *compiled })
        }
        Command::Sct(options) => sct::search::run(environment, options),
        Command::SctHarden(built) => sct::harden::run(environment, built),
        Command::SctSpeed(built) => sct::throughput::run(environment, built),
        Command::Genmc(built) => counts::run(environment, built, counts::Suite::Genmc),
        Command::Nidhugg(built) => counts::run(environment, built, counts::Suite::Nidhugg),
        Command::CheckSpeed { rounds } => check_speed::run(environment, *rounds),
        Command::GateSpeed => gate::run(environment),
        Command::Stress(options) => real::stress::run(environment, options),
        Command::Sandbox => sandbox::run(environment),
    }
}

fn atomfix(named: Option<&Path>) -> Result<PathBuf> {
    let path = match named {
        Some(path) => path.to_owned(),
        None => std::env::current_exe()?.with_file_name("atomfix"),
    };
    std::fs::canonicalize(&path).with_context(|| format!("{}: build it with `cargo build --release -p atomfix`", path.display()))
}

fn random_programs(atomfix: &Path, settings: agreement::compare::Settings) -> Result<Problems> {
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
