//! `atomfix replay`: runs one schedule again, and says whether it ends as it did.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use driver::Failure;
use driver::replay::{Options, Replayed, Verdict};
use model::memory::MemoryModel;

use crate::options;
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::{debugger, interruption, progress};

const EXAMPLES: &str = "Examples:
  atomfix replay app.atomfix/schedules/original-1-assert.schedule
  atomfix replay app.atomfix/schedules/original-1-assert.schedule --gdb
  atomfix replay app.atomfix/schedules/original-1-assert.schedule --emit-test > test.patch";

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
    #[arg(long, value_name = "SECONDS", default_value = options::step_timeout(), value_parser = options::seconds)]
    step_timeout: Duration,
    /// Refuse a schedule that needs a weaker memory model than this one: sc or c11 [default: the schedule's own]
    #[arg(long, value_name = "MODEL", value_parser = options::memory_model)]
    memory_model: Option<MemoryModel>,
    /// Replay again in gdb, and stop at the critical step
    #[arg(long)]
    gdb: bool,
    /// Print a diff that adds events and a schedule, so that the failure recurs in ordinary runs
    #[arg(long, conflicts_with = "gdb")]
    emit_test: bool,
}

/// Runs the command.
pub(crate) fn run(arguments: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    let (step_timeout, memory_model) = (arguments.step_timeout, arguments.memory_model.unwrap_or_default());
    let options = Options { program: arguments.program, step_timeout, memory_model, ..Options::new(arguments.schedule) };
    if arguments.emit_test {
        return emit_test(&options);
    }
    let replayed = progress::shown(|observer| driver::replay(&options, observer))?;
    render::replay::show(&replayed, detail);
    let exit = exit(&replayed)?;
    if arguments.gdb {
        debugger::run(&replayed)?;
    }
    Ok(exit.into())
}

pub(super) fn exit(replayed: &Replayed) -> Result<Exit, Failure> {
    let nondeterministic =
        |what| Failure::usage(what, "it depends on something besides the schedule: time, input, addresses, the process ID");
    match replayed.verdict {
        Verdict::Reproduced(_) | Verdict::Different(_) => Ok(Exit::Found),
        Verdict::Passed | Verdict::Fixed => Ok(Exit::Clean),
        Verdict::NotReproduced => Err(nondeterministic("the schedule was followed, but the failure did not recur")),
        Verdict::Diverged(_) => Err(nondeterministic("the program did not follow the schedule")),
    }
}

fn emit_test(options: &Options) -> anyhow::Result<ExitCode> {
    const WHY: &str = "a memory error may need -fsanitize=address to show, and events cannot split a macro or a library call; \
                       `atomfix replay` still reproduces the failure";
    let interrupt = interruption::catch()?;
    let emitted = progress::interruptible(|observer| driver::migrate::emit_test(options, &interrupt, observer))?;
    render::migrate::show_emitted(&emitted);
    if emitted.failed == 0 {
        return Err(Failure::usage(format!("with this diff, the test failed none of {} runs on real threads", emitted.runs), WHY).into());
    }
    Ok(Exit::Clean.into())
}
