//! `atomfix manuals`: man pages and shell completions, made from the command line's definition.

use std::path::PathBuf;
use std::process::ExitCode;

use clap_complete::Shell;
use driver::Failure;

use crate::terminal::exit::Exit;

/// The command line of `manuals`.
#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// The folder to write them to
    folder: PathBuf,
}

/// Runs the command.
pub(crate) fn run(Arguments { folder }: &Arguments, mut command: clap::Command) -> anyhow::Result<ExitCode> {
    let mut write = || {
        std::fs::create_dir_all(folder)?;
        clap_mangen::generate_to(command.clone(), folder)?;
        [Shell::Bash, Shell::Zsh, Shell::Fish]
            .into_iter()
            .try_for_each(|shell| clap_complete::generate_to(shell, &mut command, "atomfix", folder).map(drop))
    };
    write().map_err(|error| Failure::usage(format!("{}: {error}", folder.display()), "name a folder that can be written"))?;
    Ok(Exit::Clean.into())
}
