//! What the CMake module asks about installed files: `atomfix same-link` tells a target's file from another of the same name, and
//! `atomfix finish` makes its hardened form fit to be shipped.

use std::path::PathBuf;
use std::process::ExitCode;

use crate::terminal::exit::Exit;

/// The command line of `same-link`.
#[derive(clap::Args)]
pub(crate) struct SameLink {
    /// A program or shared library in a build folder
    built: PathBuf,
    /// A file that may be an installed copy of it
    installed: PathBuf,
}

/// The command line of `finish`.
#[derive(clap::Args)]
pub(crate) struct Finish {
    /// The result of `atomfix harden`
    hardened: PathBuf,
    /// The installed file that it is to replace
    installed: PathBuf,
    /// Where to write its shipped form
    output: PathBuf,
}

/// Runs `finish`.
pub(crate) fn finish(Finish { hardened, installed, output }: &Finish) -> anyhow::Result<ExitCode> {
    capture::installed::finish::finish(hardened, installed, output).map_err(driver::Failure::from)?;
    Ok(Exit::Clean.into())
}

/// Runs `same-link`.
pub(crate) fn same_link(SameLink { built, installed }: &SameLink) -> ExitCode {
    if capture::find::is_same_link(built, installed) { Exit::Clean } else { Exit::Found }.into()
}
