//! `atomfix check`: explores a program's thread schedules. For a hardened program, it also explores the original.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use driver::check::{CheckedBuild, Cluster, Guide, Heuristic, Job, Options, Verdict};
use explorer::parts::campaign::Shard;
use explorer::protocol::setup::Driver;
use explorer::systematic::iterative::Preemptions;

use super::shared::{Reports, Search};
use super::{check_prediction, check_swap};
use crate::options;
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::{interruption, progress};

const EXAMPLES: &str = "Examples:
  atomfix check ./app --timeout 60 -- input.txt   Search for failures for up to a minute
  atomfix check ./app.hard                        Compare a hardened program with its original";

/// The command line of `check`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("timeout", |own| own.help("Stop the search of each build after this time [default: no limit]")))]
#[command(mut_arg("jobs", |own| own.help("Explore with N processes; the result does not depend on N")))]
pub(crate) struct Arguments {
    /// The program, built with `atomfix cc` or made by `atomfix harden`
    program: PathBuf,
    /// The program's arguments
    #[arg(last = true, value_name = "ARGS")]
    arguments: Vec<OsString>,
    #[command(flatten)]
    search: Search,
    #[command(flatten)]
    reports: Reports,

    /// Choose schedules with: portfolio, dfs, bfs, delay, sleep, unpruned, dpor, pairs, random, pct:D, pos, weighted, surw, coverage, exitblock
    /// (also -rw, -dd, -rwdd); or predict them from traces with: predict, penelope, assetfuzzer, racefuzzer, atomfuzzer, passive, mcr
    #[arg(help_heading = "Search", long, value_name = "NAME", default_value = "portfolio", value_parser = options::strategy)]
    strategy: options::Strategy,
    /// Explore only schedules with at most K preemptions
    #[arg(help_heading = "Search", long, value_name = "K|none", default_value = "none", value_parser = options::preemptions)]
    preemptions: Preemptions,
    /// Reset the program between executions by: auto, restore, fork, exec
    #[arg(help_heading = "Search", long, value_name = "DRIVER", default_value = "auto", value_parser = options::driver)]
    driver: Driver,
    /// First explore preemptions in the code that changed since this git revision
    #[arg(help_heading = "Search", long, value_name = "REV", conflicts_with = "merge")]
    changed_since: Option<String>,
    /// Match changes by line, method, class (l, m, c; lo, mo, co: on the stack) or field (f), in some or all threads (s, a) [default: los]
    #[arg(help_heading = "Search", long, value_name = "NAME", requires = "changed_since")]
    heuristic: Option<Heuristic>,
    /// Assume that this function, class, namespace, source file or folder is thread-safe, and do not preempt it; repeatable
    #[arg(help_heading = "Search", long, value_name = "NAME", conflicts_with_all = ["checkpoint", "merge", "slurm"])]
    trust: Vec<String>,

    /// Stop at the first failure
    #[arg(help_heading = "Search", long)]
    until_failure: bool,
    /// End an execution after N steps [default: 20000, raised for longer programs]
    #[arg(help_heading = "Search", long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    max_steps: Option<u64>,

    /// Allow spurious wake-ups from condition waits (can hide lost wake-ups)
    #[arg(help_heading = "What to check", long)]
    spurious: bool,
    /// Verify that no schedule interleaves a pair that the hardened program's plan enforces
    #[arg(help_heading = "What to check", long)]
    kept: bool,
    /// Compare with this build instead of the hardened program's original
    #[arg(help_heading = "What to check", long, value_name = "FILE")]
    against: Option<PathBuf>,

    /// List the distinct outputs of passing executions
    #[arg(help_heading = "Report", long)]
    outcomes: bool,
    /// Count reads-from equivalence classes
    #[arg(help_heading = "Report", long, conflicts_with_all = ["jobs", "checkpoint", "merge"])]
    reads_from: bool,
    /// Exit with 4 if no failure was found but the search was incomplete
    #[arg(help_heading = "Report", long)]
    require_complete: bool,

    /// Save progress in this file, and resume from it if it exists
    #[arg(help_heading = "Long searches", long, value_name = "FILE")]
    checkpoint: Option<PathBuf>,
    /// Explore shard I of N, for use on N machines
    #[arg(help_heading = "Long searches", long, value_name = "I/N", requires = "checkpoint", value_parser = options::shard)]
    shard: Option<Shard>,
    /// Merge the checkpoints of all shards into one result
    #[arg(help_heading = "Long searches", long, value_name = "FILE", num_args = 1.., conflicts_with_all = [
        "checkpoint", "shard", "against", "strategy", "preemptions", "max_schedules", "until_failure", "max_steps", "seed", "driver",
        "spurious", "races", "memory_model", "max_stall", "kept", "arguments",
    ])]
    merge: Vec<PathBuf>,
    /// Explore N shards as a Slurm job array and merge them; --checkpoint then names a folder
    #[arg(help_heading = "Long searches", long, value_name = "N", conflicts_with_all = ["shard", "merge", "reads_from"], value_parser = clap::value_parser!(u32).range(1..=1000))]
    slurm: Option<u32>,

    #[command(flatten)]
    prediction: check_prediction::Choices,
}

/// Runs the command.
pub(crate) fn run(arguments: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    let (swap, search, reports) = (arguments.prediction.swap, arguments.search, arguments.reports);
    let mut options = Options {
        program: arguments.program,
        arguments: arguments.arguments,
        against: arguments.against,
        strategy: arguments.strategy.name,
        prediction: arguments.prediction.of(arguments.strategy.method)?,
        preemptions: arguments.preemptions,
        seed: search.seed,
        driver: arguments.driver,
        max_schedules: search.max_schedules,
        timeout: search.timeout,
        until_failure: arguments.until_failure,
        step_timeout: search.step_timeout,
        max_steps: arguments.max_steps,
        spurious: arguments.spurious,
        races: search.races,
        memory_model: search.memory_model.unwrap_or_default(),
        max_stall: search.max_stall.unwrap_or_default(),
        outcomes: arguments.outcomes,
        reads_from: arguments.reads_from,
        kept: arguments.kept,
        jobs: search.jobs.map(u32::from),
        checkpoint: arguments.checkpoint,
        shard: arguments.shard,
        merge: arguments.merge,
        guide: Guide {
            changed_since: arguments.changed_since,
            heuristic: arguments.heuristic.unwrap_or_default(),
            trust: arguments.trust,
            breadth_first: arguments.strategy.breadth_first,
        },
        cluster: arguments.slurm.map(Cluster::of_this_command).transpose()?,
        job: None,
        json: reports.json.clone(),
        stop: interruption::requested,
    };
    if swap && !check_swap::record(&mut options)? {
        return check_swap::run(options, &reports, detail);
    }
    let options = Job::adapt(options);
    // The command that has started a cluster's jobs writes the reports.
    let reports = if options.job.is_some() { Reports::default() } else { reports };
    reports.refuse_unwritable()?;
    interruption::catch()?;
    let checked = progress::shown(|observer| driver::check(&options, observer))?;
    render::check::show(&options, &checked, detail);
    if interruption::requested() {
        let schedules = checked.builds.iter().map(|build| build.result.schedules).sum();
        eprintln!("atomfix: {}", interruption::told(options.checkpoint.as_deref(), schedules));
    }
    checked.finished?;
    // A shard may get nothing to explore.
    let is_share = options.shard.is_some() || options.job.is_some();
    let verdict = checked.builds.last().map(CheckedBuild::verdict);
    let exit = match verdict {
        Some(Verdict::Failed) => Exit::Found,
        _ if interruption::requested() => Exit::Interrupted,
        Some(Verdict::Hung) => Exit::Incomplete,
        Some(Verdict::NoResult) if !is_share => Exit::Incomplete,
        Some(Verdict::NoResult | Verdict::Incomplete) if arguments.require_complete => Exit::Incomplete,
        _ => Exit::Clean,
    };
    let doubt = driver::servers::doubt(&options.arguments);
    let exit = exit.unless(doubt.as_deref());
    if let Some(named) = checked.builds.last() {
        let why = if verdict == Some(Verdict::Hung) { "an execution hung" } else { doubt.as_deref().unwrap_or("the search is incomplete") };
        let error = (exit != Exit::Clean || named.result.schedules == named.result.cut).then_some(why);
        let junit = reports.junit.iter().try_for_each(|path| driver::write(path, report::junit(&named.summary(), error).as_bytes()));
        junit.and(reports.write_bugs(|| named.summary_with_sources()))?;
    }
    Ok(exit.into())
}
