//! `atomfix api`: generates concurrent tests of a library's types, and explores them.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context;
use driver::api::{Options, Tested};
use driver::check::Cluster;
use driver::suite::Status;

use super::shared::{Search, SuiteReports};
use super::test::run_fix;
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::{interruption, progress};

const EXAMPLES: &str = "Examples:
  atomfix api queue.h -- -Iinclude queue.c     Test the types of a header, with their sources
  atomfix api map.hpp --class 'Map<int, int>'  Test one class
  atomfix api build -j 4                       Test the public types of a build
  atomfix api build --scenario close.c         Judge a scenario that you wrote";

/// The command line of `api`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("timeout", |own| own.help("Search all types together for this time [default: 60]")))]
#[command(mut_arg("jobs", |own| own.help("Work on N threads [default: 1; for a build folder the cores, up to 8]")))]
#[command(mut_arg("max_schedules", |own| own.help("End the search of each scenario after N schedules")))]
#[command(mut_arg("memory_model", |own| own.help("Let atomic loads return the last store (sc, the default), or any that C11 allows")))]
#[command(mut_arg("max_stall", |own| own.help("Stall a thread for up to this long, so that timers end early [default: no stalls]")))]
pub(crate) struct Arguments {
    /// A header, or a build directory built with `atomfix cc`
    #[arg(value_name = "HEADER|BUILD_DIR")]
    target: PathBuf,
    /// The library's flags, sources and libraries
    #[arg(last = true, value_name = "COMPILER_ARGS")]
    arguments: Vec<OsString>,
    /// Test this class, structure or header; repeatable [default: those with a mutex or an atomic]
    #[arg(long, value_name = "TYPE")]
    class: Vec<String>,
    /// Judge the scenario in this C or C++ file, and generate none; repeatable
    #[arg(long, value_name = "FILE", conflicts_with_all = ["class", "slurm"])]
    scenario: Vec<PathBuf>,
    /// Stop after N scenarios of each type
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    max_scenarios: Option<u64>,
    /// Search in N Slurm jobs, each with -j CPUs and the whole --timeout
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1000))]
    slurm: Option<u32>,
    /// Read the API's rules from this file [default: the nearest atomfix.toml]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Then look for a verified source patch for each bug, as `atomfix fix --patch` does
    #[arg(long)]
    fix: bool,

    #[command(flatten)]
    search: Search,
    #[command(flatten)]
    reports: SuiteReports,
}

/// Each thread holds a copy of the library's code in memory.
const MOST_CORES: usize = 8;

/// Runs the command.
pub(crate) fn run(arguments: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    let mut options = Options::new(arguments.target);
    (options.types, options.max_scenarios, options.config) = (arguments.class, arguments.max_scenarios, arguments.config);
    options.scenarios = arguments.scenario;
    options.atomfix = std::env::current_exe().context("cannot find atomfix")?;
    let suite = &mut options.suite;
    // A search that ends at a count repeats exactly only on one thread.
    let is_parallel = suite.target.is_dir() && arguments.max_scenarios.is_none() && arguments.slurm.is_none();
    let cores = std::thread::available_parallelism().ok().filter(|_| is_parallel).map_or(1, |cores| cores.get().min(MOST_CORES));
    (suite.arguments, suite.jobs) = (arguments.arguments, cores);
    arguments.search.set(suite);
    arguments.reports.set(suite);
    suite.cluster = arguments.slurm.map(Cluster::of_this_command).transpose()?;
    interruption::catch()?;
    let tested =
        progress::shown_with_output(|observer, print| driver::api(&options, observer, &|tested| print(&render::api::line(tested))));
    let tested = tested.map_err(interruption::explain)?;
    render::api::show(&tested, detail);
    tested.finished.clone()?;
    if arguments.fix {
        fix(&options, &tested)?;
    }
    let has = |status| tested.types.iter().any(|tested| tested.status == status);
    Ok(match () {
        () if has(Status::Failed) => Exit::Found,
        () if interruption::requested() => Exit::Interrupted,
        () if !has(Status::Passed) => Exit::Incomplete,
        () => Exit::Clean,
    }
    .into())
}

/// Runs `fix` on the plain test of each bug.
fn fix(options: &Options, tested: &Tested) -> anyhow::Result<()> {
    let mut patches = Vec::new();
    for bug in tested.types.iter().flat_map(|tested| &tested.bugs).take_while(|_| !interruption::requested()) {
        let (mut command, patch) = bug.fix(&options.atomfix);
        command.args(options.suite.fix_flags());
        patches.push((bug.function.as_str(), run_fix(&bug.function, (command, patch))?));
    }
    render::api::show_patches(&patches);
    Ok(())
}
