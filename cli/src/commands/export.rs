//! `atomfix export`: what was learned about a build folder, for version control.

use std::path::PathBuf;
use std::process::ExitCode;

use crate::render;
use crate::terminal::exit::Exit;
use crate::terminal::progress;

const EXAMPLES: &str = "Examples:
  atomfix export build -o hardening                       Keep what profile and fix have learned
  atomfix harden --project build --profile hardening DIR  Harden an installed tree by it";

/// The command line of `export`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// The build folder
    build: PathBuf,
    /// Write to this folder; an earlier export is replaced
    #[arg(short, long, value_name = "DIR")]
    output: PathBuf,
}

/// Runs the command.
pub(crate) fn run(Arguments { build, output }: &Arguments) -> anyhow::Result<ExitCode> {
    render::harden::package::show_export(build, output, &progress::shown(|observer| driver::package::export(build, output, observer))?);
    Ok(Exit::Clean.into())
}
