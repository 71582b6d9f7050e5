//! `atomfix profile`: learns from passing runs.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use driver::fix::load::{repair_freed, repair_unprofiled};
use driver::profile::{Done, Options};
use driver::{Event, Failure, Observer};

use crate::options::{self, Json, SetChoices};
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::interruption;
use crate::terminal::progress;

const EXAMPLES: &str = "Examples:
  atomfix profile ./app -- input.txt           Run ./app input.txt 20 times
  atomfix profile ./app --swap -- make check   Profile every ./app that the test suite starts
  atomfix profile --project . -- ctest         Profile all programs and libraries of a build";

/// The command line of `profile`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// The program or shared library, built with `atomfix cc`
    #[arg(required_unless_present = "project")]
    program: Option<PathBuf>,
    /// The program's arguments; with --swap, --project or a library, a command and its arguments
    #[arg(last = true, value_name = "ARGS")]
    arguments: Vec<OsString>,

    #[command(flatten)]
    json: Json,

    /// Record every program and library in this folder while the command after `--` runs
    #[arg(help_heading = "Runs", long, value_name = "BUILD_DIR", requires = "arguments", conflicts_with_all = ["program", "paper", "expect"])]
    project: Option<PathBuf>,
    /// Shut a server down after this time, as Ctrl-C does, and keep its profile
    #[arg(help_heading = "Runs", long, value_name = "SECONDS", value_parser = options::seconds, conflicts_with = "expect")]
    duration: Option<Duration>,
    /// Run N times [default: 20; 3 with --project or a library; 1 with --swap or --duration]
    #[arg(help_heading = "Runs", long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    runs: Option<u32>,
    /// Run the command after `--` with the recording build in the program's place; the command's exit status decides whether the run passed
    #[arg(help_heading = "Runs", long, requires = "arguments")]
    swap: bool,
    /// Seed the injected delays; run n uses S + n [default: random]
    #[arg(help_heading = "Runs", long, value_name = "S")]
    seed: Option<u64>,
    /// Force unobserved interleavings in every other run, to avoid needless locks. Use only if your tests detect wrong results
    #[arg(help_heading = "Runs", long)]
    directed: bool,
    /// Do not explore the program afterwards. By default forced interleavings show which pairs need a repair, in many more runs
    #[arg(help_heading = "Runs", long)]
    no_experiments: bool,
    /// Explore the tests' schedules for this long. With overlapping their calls it takes up to twice that, plus builds and repairs
    #[arg(help_heading = "Runs", long, value_name = "SECONDS", default_value = "30", value_parser = options::seconds, conflicts_with = "no_experiments")]
    explore: Duration,
    /// Record for `harden --paper`: passing runs only, by address, with correlated sets
    #[arg(help_heading = "Runs", long)]
    paper: bool,

    /// Fail each run that takes longer than this [default: 60, or none for a command; then by the longest run that passed]
    #[arg(help_heading = "Pass or fail", long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..))]
    timeout: Option<u64>,
    /// Fail a run whose standard output differs from this file
    #[arg(help_heading = "Pass or fail", long, value_name = "FILE", conflicts_with = "swap")]
    expect: Option<PathBuf>,

    #[command(flatten)]
    correlation: SetChoices,
}

/// Runs the command.
pub(crate) fn run(arguments: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    arguments.json.prepare()?;
    let options = Options {
        tree: arguments.project.is_some(),
        program: arguments.program.or(arguments.project).unwrap_or_default(),
        duration: arguments.duration,
        arguments: arguments.arguments,
        runs: arguments.runs,
        seed: arguments.seed,
        timeout: arguments.timeout.map(Duration::from_secs),
        expected: arguments.expect.as_deref().map(read_expected).transpose()?,
        directed: arguments.directed,
        fuzzing: None,
        swap: arguments.swap,
        forces: !arguments.no_experiments,
        explore: Some(arguments.explore),
        paper: arguments.paper,
        correlation: arguments.correlation.thresholds(),
        interrupt: interruption::catch()?,
    };
    let (profiled, done) = progress::repairing(detail == Detail::Full, |observer| {
        if arguments.no_experiments {
            return driver::profile(&options, observer).map(|profiled| (profiled, Done::default()));
        }
        let (mut profiled, recorded) =
            driver::profile::profile_with_clients(&options, arguments.explore, interruption::requested, observer)?;
        let experiments = driver::experiment(&options, &profiled, interruption::requested, observer);
        // Tests with one thread leave all that time.
        let spent = recorded.as_ref().map_or(Duration::ZERO, |recorded| recorded.time);
        let time = arguments.explore.saturating_add(arguments.explore.saturating_sub(spent));
        let overlapped = or_warn(driver::profile::overlap_calls(&options, &profiled, time, interruption::requested, observer), observer);
        let (experiments, forced) = (or_warn(experiments, observer), profiled.forced.take());
        Ok((profiled, Done { overlapped, experiments, forced, recorded, skipped: options.why_no_experiments().filter(|_| !options.paper) }))
    })?;
    arguments.json.write(|| render::json::profiled(&options, &profiled, &done))?;
    render::profile::show(&options, &profiled, &done, detail);
    // The error that matters is that no run has passed.
    let repaired = progress::repairing(detail == Detail::Full, |observer| {
        let warn = |failure: &Failure| observer(Event::Warning(&format!("warning: no repair was derived: {}", failure.what)));
        let freed = repair_freed(&options, &profiled, observer).inspect_err(warn).unwrap_or_default();
        let delayed = freed.is_empty().then(|| repair_unprofiled(&options, &profiled, observer).inspect_err(warn).ok()?).flatten();
        Ok::<_, Failure>((freed, delayed))
    })?;
    if render::load::show_unprofiled(&repaired.0, repaired.1) {
        return Ok(Exit::Clean.into());
    }
    profiled.stored?;
    if let Some(left) = done.unrepaired() {
        driver::profile::store_unrepaired(&options.program, options.tree, &left)?;
    }
    if !arguments.no_experiments {
        driver::profile::store_cut_short(&options.program, options.tree, &done.cut_short())?;
    }
    Ok(Exit::Clean.unless(done.recorded.as_ref().and_then(|recorded| recorded.doubt.as_deref())).into())
}

/// The profile is stored, and a program that cannot be explored can still be hardened.
fn or_warn<T>(experiments: Result<Option<T>, Failure>, observer: Observer<'_>) -> Option<T> {
    experiments.inspect_err(|failure| observer(Event::Warning(&format!("warning: no experiments were made: {}", failure.what)))).ok()?
}

fn read_expected(path: &Path) -> Result<Vec<u8>, Failure> {
    fs::read(path).map_err(|error| Failure::usage(format!("{}: {error}", path.display()), "name a file with the expected output"))
}
