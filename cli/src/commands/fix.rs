//! `atomfix fix`: harden and explore in turns, until no failure is found.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use driver::Event;
use driver::fix::Options;

use crate::options::{self, Choices};
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::{interruption, progress};

const EXAMPLES: &str = "Examples:
  atomfix fix ./app -o app.fixed -- small.in             Repair what exploration finds in ./app small.in
  atomfix fix ./app -o app.fixed --schedule a.schedule   Start from a failure that `check` found";

/// The command line of `fix`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES, mut_arg("paper", |paper| paper.hide(true)))]
pub(crate) struct Arguments {
    /// The program, built with `atomfix cc`; it is profiled first if it has no profile
    program: PathBuf,
    /// Write the repaired program to this file
    #[arg(short, long, value_name = "OUT")]
    output: PathBuf,
    /// Start no further search after this time, and keep the best plan; one search gets a twelfth of it
    #[arg(long, value_name = "SECONDS", default_value = "120", value_parser = options::seconds)]
    timeout: Duration,
    /// Start from this failing schedule
    #[arg(long, value_name = "FILE")]
    schedule: Option<PathBuf>,
    /// The program's arguments
    #[arg(last = true, value_name = "ARGS")]
    arguments: Vec<OsString>,
    #[command(flatten)]
    choices: Choices,
}

/// Runs the command.
pub(crate) fn run(arguments: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    let Arguments { program, output, timeout, schedule, arguments, choices } = arguments;
    let (interrupt, stop) = (interruption::catch()?, interruption::requested);
    let options = Options { infer: choices.options(program), output, arguments, schedule, timeout, interrupt, stop };
    let is_shown = |event: &Event<'_>| detail == Detail::Full || !matches!(event, Event::Trying { .. });
    let fixed = progress::shown(|observer| driver::fix(&options, &|event| Some(event).filter(is_shown).map_or((), observer)));
    let fixed = fixed.map_err(interruption::explain)?;
    render::fix::show(&options, &fixed, &driver::infer::plan_in(&options.output)?, detail);
    if interruption::requested() {
        eprintln!("atomfix: interrupted; {} has the best plan so far, and the same command goes on from it", options.output.display());
    }
    fixed.finished?;
    Ok(match () {
        () if !fixed.left.is_empty() || fixed.given.is_some() => Exit::Found,
        () if interruption::requested() => Exit::Interrupted,
        () if fixed.after.result.schedules == fixed.after.result.cut => Exit::Incomplete,
        () => Exit::Clean,
    }
    .into())
}
