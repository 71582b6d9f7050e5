//! `atomfix infer`: from the profile to the plan, for people to read before anything is changed.

use std::path::PathBuf;
use std::process::ExitCode;

use super::stored::Stored;
use crate::options::{Choices, Json};
use crate::render::summary::Summary;
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::progress;

const EXAMPLES: &str = "Examples:
  atomfix infer ./app                        Write app.atomfix/plan.toml
  atomfix infer ./app --explain queue.c:42   Explain the accesses on one line";

/// The command line of `infer`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// The program or shared library, built with `atomfix cc` and profiled
    program: PathBuf,
    /// Explain the accesses at FILE:LINE, FILE:LINE:COLUMN or a site key, and write no plan
    #[arg(long, value_name = "SITE", conflicts_with = "json")]
    explain: Option<String>,
    /// Print counts of pairs, locks and lock operations
    #[arg(long)]
    stats: bool,
    #[command(flatten)]
    stored: Stored,
    #[command(flatten)]
    json: Json,
    #[command(flatten)]
    choices: Choices,
}

/// Runs the command.
pub(crate) fn run(arguments: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    arguments.json.prepare()?;
    let options = arguments.choices.options(arguments.program);
    if let Some(place) = &arguments.explain {
        print!("{}", progress::shown(|observer| driver::infer::explain(&options, place, observer))?);
    } else {
        let mut out = Summary::new(detail);
        arguments.stored.repair(&mut out, &options)?;
        let planned = progress::shown(|observer| driver::infer(&options, observer))?;
        arguments.json.write(|| render::json::planned(&options, &planned))?;
        let limits = driver::harden::limits(&options.program, &planned.inferred.plan, None)?;
        render::infer::show(&mut out, &options, &planned, &limits);
        drop(out);
        if arguments.stats && detail == Detail::Brief {
            render::infer::show_counts(&planned.inferred);
        }
    }
    Ok(Exit::Clean.into())
}
