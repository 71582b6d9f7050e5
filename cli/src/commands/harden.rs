//! `atomfix harden`: the program with the plan's locks in it, linked as the original was.

use std::path::PathBuf;
use std::process::ExitCode;

use driver::harden::Options;

use crate::options::Choices;
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::progress;

const EXAMPLES: &str = "Examples:
  atomfix harden ./app -o app.hard                      Infer a plan and inject its locks
  atomfix harden ./app -o app.hard --plan edited.toml   Check and apply an edited plan";

/// The command line of `harden`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// The program, built with `atomfix cc` and profiled
    program: PathBuf,
    /// Write the hardened program to this file
    #[arg(short, long, value_name = "OUT")]
    output: PathBuf,
    /// Use this plan instead of inferring one
    #[arg(long, value_name = "FILE")]
    plan: Option<PathBuf>,
    #[command(flatten)]
    choices: Choices,
}

/// Runs the command.
pub(crate) fn run(arguments: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    let options = Options { infer: arguments.choices.options(arguments.program), output: arguments.output, plan: arguments.plan };
    let hardened = progress::shown(|observer| driver::harden(&options, observer))?;
    render::harden::show(&options, &hardened, detail);
    Ok(Exit::Clean.into())
}
