//! `atomfix same-link`: lets the CMake module tell a target's installed file from another of the same name.

use std::path::PathBuf;
use std::process::ExitCode;

use crate::terminal::exit::Exit;

/// The command line of `same-link`.
#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// A program or shared library in a build folder
    built: PathBuf,
    /// A file that may be an installed copy of it
    installed: PathBuf,
}

/// Runs the command.
pub(crate) fn run(Arguments { built, installed }: &Arguments) -> ExitCode {
    if capture::find::is_same_link(built, installed) { Exit::Clean } else { Exit::Found }.into()
}
