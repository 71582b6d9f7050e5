//! `atomfix report`: the repair as a page, a SARIF log or a patch.

use std::path::PathBuf;
use std::process::ExitCode;

use driver::Failure;
use driver::report::{self, Options};
use driver::wording::{counted, pasted};

use crate::render::summary::Summary;
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::progress;

const EXAMPLES: &str = "Examples:
  atomfix report ./app -o report.html   The plan, and the failures of the last `check` or `fix`
  atomfix report ./app -o app.sarif     The same for code scanning
  atomfix report ./app -o app.patch     A source patch for each bug, compiled and explored
  atomfix report ./app --race-report L  The collisions that a hardened build has logged in L";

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
    #[arg(short, long, value_name = "FILE", required_unless_present = "race_report")]
    output: Option<PathBuf>,
    /// What to write [default: sarif for *.sarif, patch for *.patch and *.diff, else html]
    #[arg(long, requires = "output")]
    format: Option<Format>,
    /// Show the collisions in this log of a hardened program; repeatable
    #[arg(long, value_name = "FILE")]
    race_report: Vec<PathBuf>,
}

/// Runs the command.
pub(crate) fn run(Arguments { program, output, format, race_report }: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    let format = match (format, output.as_ref().and_then(|output| output.extension()?.to_str())) {
        (Some(Format::Sarif), _) | (None, Some("sarif")) => report::Format::Sarif,
        (Some(Format::Patch), _) | (None, Some("patch" | "diff")) => report::Format::Patch,
        _ => report::Format::Html,
    };
    let mut collisions = None;
    if !race_report.is_empty() {
        if format == report::Format::Patch {
            let next = format!("run `atomfix fix {} --patch FILE --race-report LOG -- ARGS`", pasted(&program));
            return Err(Failure::usage("--race-report: a patch of a collision needs a test that verifies it", next).into());
        }
        let found = collisions.insert(progress::shown(|observer| report::collisions(&program, &race_report, observer))?);
        println!("{} in {}", counted(found.found.len(), "collision"), program.display());
        render::load::show_collisions(&mut Summary::new(if output.is_some() { detail } else { Detail::Full }), found);
        if !found.found.is_empty() {
            let logs: String = race_report.iter().map(|log| format!(" --race-report {}", pasted(log))).collect();
            let original = report::original(&program);
            println!("Next: atomfix harden {} -o {}{logs}", pasted(&original), pasted(&original.with_added_extension("hard")));
        }
    }
    if let Some(output) = output {
        let options = Options { program, format, output, collisions };
        let reported = progress::shown(|observer| driver::report(&options, observer));
        render::report::show(&options, &reported?, detail);
    }
    Ok(Exit::Clean.into())
}
