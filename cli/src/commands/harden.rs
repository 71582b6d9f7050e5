//! `atomfix harden`: the program with the plan's locks in it, linked as the original was.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use driver::harden::{Ending, Options};
use driver::measure::Workload;

use super::race_reports::{OVERLAPPING, RaceReports};
use super::stored::Stored;
use crate::options::{Choices, Json};
use crate::render::summary::Summary;
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::{interruption, progress};

const EXAMPLES: &str = "Examples:
  atomfix harden ./app -o app.hard                      Infer a plan and inject its locks
  atomfix harden ./app -o app.hard --measure -- big.in  Limit the overhead on ./app big.in to 5%
  atomfix harden ./app -o app.hard --plan edited.toml   Check and apply an edited plan
  atomfix harden --project build debian/tmp             Harden all that the build has installed there";

/// The command line of `harden`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// The program or shared library, built with `atomfix cc` and profiled; with --project, the installed tree
    program: PathBuf,
    /// Write the hardened program to this file
    #[arg(short, long, value_name = "OUT", required_unless_present = "project")]
    output: Option<PathBuf>,
    /// Replace each installed program and library of this build folder by its hardened form
    #[arg(long, value_name = "DIR", conflicts_with_all = ["output", "plan", "measure", "race_report", "no_experiments"])]
    project: Option<PathBuf>,
    /// Fail if code has changed since it was profiled, even if it had only precautions
    #[arg(long, conflicts_with = "plan")]
    require_unchanged: bool,
    /// Use this plan instead of inferring one
    #[arg(long, value_name = "FILE", conflicts_with = "race_report")]
    plan: Option<PathBuf>,
    #[command(flatten)]
    races: RaceReports,
    #[command(flatten)]
    stored: Stored,
    #[command(flatten)]
    json: Json,
    /// The workload of --measure: the program's arguments; with --swap, a command and its arguments
    #[arg(last = true, value_name = "WORKLOAD", requires = "measure")]
    workload: Vec<OsString>,
    /// Time both builds on the workload, and lower the precautions' budget until --max-overhead holds
    #[arg(help_heading = "Measurement", long, conflicts_with_all = ["plan", "paper"])]
    measure: bool,
    /// Run the workload as a command, with each build in the program's place
    #[arg(help_heading = "Measurement", long, requires = "workload")]
    swap: bool,
    #[command(flatten)]
    choices: Choices,
}

/// Runs the command.
pub(crate) fn run(arguments: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    arguments.json.prepare()?;
    if let Some(build) = &arguments.project {
        let options = arguments.choices.options(arguments.program);
        let done = progress::shown(|observer| driver::package::harden_installed(build, &options, arguments.require_unchanged, observer))?;
        arguments.json.write(|| render::harden::package::json(&done))?;
        render::harden::package::show_installed(&done, detail);
        return Ok(Exit::Clean.into());
    }
    let output = arguments.output.unwrap_or_default();
    let interrupt = arguments.measure.then(interruption::catch).transpose()?;
    let measure = interrupt.map(|interrupt| Workload { arguments: arguments.workload, swap: arguments.swap, interrupt });
    let options = Options {
        infer: arguments.choices.options(arguments.program),
        output,
        plan: arguments.plan,
        measure,
        tries: !arguments.stored.no_experiments,
    };
    let mut out = Summary::new(detail);
    if options.plan.is_none() {
        arguments.races.repair(&mut out, &options.infer, (!arguments.stored.no_experiments).then_some(OVERLAPPING))?;
        arguments.stored.repair(&mut out, &options.infer)?;
    }
    if arguments.require_unchanged {
        driver::infer::refuse_changed(&options.infer)?;
    }
    let hardened = progress::interruptible(|observer| driver::harden(&options, observer))?;
    let tried = hardened.tried.as_ref();
    let (wanted, options) = (options.output, Options { output: hardened.path.clone(), ..options });
    let limits = driver::harden::limits(&options.infer.program, &hardened.plan, tried)?;
    arguments.json.write(|| render::json::hardened(&options, &hardened, &limits))?;
    render::harden::show(&mut out, &options, &hardened, &limits);
    drop(out);
    if tried.is_some_and(|tried| tried.ending == Ending::Failed) {
        eprintln!(
            "atomfix: {} was not written, since the hardened file fails its test\n  \
             help: that file is {}; `atomfix check` on it may show why, and --no-experiments writes it untried",
            wanted.display(),
            options.output.display()
        );
        return Ok(Exit::Found.into());
    }
    Ok(Exit::Clean.into())
}
