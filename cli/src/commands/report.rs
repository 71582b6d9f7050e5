//! `atomfix report`: the repair as a page, a SARIF log or a patch.

use std::path::PathBuf;
use std::process::ExitCode;

use driver::report::{self, Options};

use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::progress;

const EXAMPLES: &str = "Examples:
  atomfix report ./app -o report.html   The plan, and the failures of the last `check` or `fix`
  atomfix report ./app -o app.sarif     The same for code scanning
  atomfix report ./app -o app.patch     A source patch for each bug, compiled and explored";

#[derive(Clone, Copy, clap::ValueEnum)]
enum Format {
    Html,
    Sarif,
    Patch,
}

/// The command line of `report`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// The program or shared library, original or hardened
    program: PathBuf,
    /// Write the report to this file
    #[arg(short, long, value_name = "FILE")]
    output: PathBuf,
    /// What to write [default: sarif for *.sarif, patch for *.patch and *.diff, else html]
    #[arg(long)]
    format: Option<Format>,
}

/// Runs the command.
pub(crate) fn run(Arguments { program, output, format }: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    let format = match (format, output.extension().and_then(|extension| extension.to_str())) {
        (Some(Format::Sarif), _) | (None, Some("sarif")) => report::Format::Sarif,
        (Some(Format::Patch), _) | (None, Some("patch" | "diff")) => report::Format::Patch,
        _ => report::Format::Html,
    };
    let options = Options { program, format, output };
    render::report::show(&options, &progress::shown(|observer| driver::report(&options, observer))?, detail);
    Ok(Exit::Clean.into())
}
