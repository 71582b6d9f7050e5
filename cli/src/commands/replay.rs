//! `atomfix replay`: runs one schedule again, and says whether it ends as it did.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use driver::Failure;
use driver::replay::{Options, Verdict};

use crate::options;
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::{debugger, progress};

const EXAMPLES: &str = "Examples:
  atomfix replay app.atomfix/schedules/original-1-assert.schedule
  atomfix replay app.atomfix/schedules/original-1-assert.schedule --gdb";

/// The command line of `replay`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// A schedule file written by `atomfix check`
    schedule: PathBuf,
    /// Run this program instead of the one that the schedule names
    #[arg(long, value_name = "FILE")]
    program: Option<PathBuf>,
    /// Report the execution as hung after this time without a step
    #[arg(long, value_name = "SECONDS", default_value = "10", value_parser = options::seconds)]
    step_timeout: Duration,
    /// Replay again in gdb, and stop at the critical step
    #[arg(long)]
    gdb: bool,
}

/// Runs the command.
pub(crate) fn run(arguments: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    let options = Options { schedule: arguments.schedule, program: arguments.program, step_timeout: arguments.step_timeout };
    let replayed = progress::shown(|observer| driver::replay(&options, observer))?;
    render::replay::show(&replayed, detail);
    let nondeterministic = |what| Failure::usage(what, "it depends on something besides the schedule: time, input, addresses").into();
    let exit = match replayed.verdict {
        Verdict::Reproduced(_) | Verdict::Different(_) => Exit::Found,
        Verdict::Passed | Verdict::Fixed => Exit::Clean,
        Verdict::NotReproduced => return Err(nondeterministic("the schedule was followed, but the failure did not recur")),
        Verdict::Diverged(_) => return Err(nondeterministic("the program did not follow the schedule")),
    };
    if arguments.gdb {
        debugger::run(&replayed)?;
    }
    Ok(exit.into())
}
