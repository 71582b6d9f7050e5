//! `atomfix migrate`: replaces the sleeps of a test with events and a schedule.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use driver::migrate::Options;

use crate::options;
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::{interruption, progress};

const EXAMPLES: &str = "Examples:
  atomfix migrate ./queue_test > sleeps.patch
  atomfix migrate ./tests --source tests/queue.cc -- --gtest_filter='Queue.*'";

/// The command line of `migrate`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// A test program built with `atomfix cc`
    program: PathBuf,
    /// Edit this source file; repeatable [default: the files of tests that sleep]
    #[arg(long = "source", value_name = "FILE")]
    sources: Vec<PathBuf>,
    /// Treat this function or macro as a sleep too; repeatable
    #[arg(long = "sleep", value_name = "NAME")]
    sleeps: Vec<String>,
    /// Learn from this many passing runs
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u32).range(2..=1000))]
    runs: u32,
    /// Require the migrated test to pass this many runs
    #[arg(long, value_name = "N", default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..))]
    verify_runs: u32,
    /// Fail each run of the test that takes longer than this
    #[arg(long, value_name = "SECONDS", default_value = "60", value_parser = options::seconds)]
    timeout: Duration,
    /// The program's arguments
    #[arg(last = true, value_name = "ARGS")]
    arguments: Vec<OsString>,
}

/// Runs the command.
pub(crate) fn run(arguments: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    let Arguments { program, sources, sleeps, runs, verify_runs, timeout, arguments } = arguments;
    let options = Options { program, arguments, sources, sleeps, runs, verify_runs, timeout, interrupt: interruption::catch()? };
    let migrated = progress::interruptible(|observer| driver::migrate(&options, observer))?;
    render::migrate::show(&options, &migrated, detail);
    Ok(Exit::Clean.into())
}
