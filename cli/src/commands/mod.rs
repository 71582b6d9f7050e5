//! The commands, in workflow order, and the command line they share.
//!
//! `cc` and `c++` take every argument after them untouched, so they are recognized before the command line is parsed.

mod api;
mod cargo;
mod cc;
mod check;
mod check_prediction;
mod check_swap;
mod conflicts;
mod doctor;
mod enforce;
mod export;
mod fix;
mod groups;
mod harden;
mod infer;
mod installed;
mod manuals;
mod migrate;
mod profile;
mod race_reports;
mod replay;
mod report;
mod shared;
mod stored;
mod test;

use std::process::ExitCode;

use clap::builder::FalseyValueParser;
use clap::{ArgMatches, CommandFactory, FromArgMatches, Parser, Subcommand};

use crate::options::{ALLOW_SERVICES, NO_SANDBOX};
use crate::render::Detail;
use crate::terminal::exit::Exit;

#[derive(Parser)]
#[command(name = "atomfix", version, about, long_about = LONG, after_help = EPILOG, max_term_width = 100, disable_help_subcommand = true)]
struct CommandLine {
    #[command(subcommand)]
    command: Command,
    /// Print all details
    #[arg(short, long, global = true, display_order = 100)]
    verbose: bool,
    #[command(flatten)]
    isolation: Isolation,
}

/// The command line of `cargo atomfix`.
#[derive(Parser)]
#[command(name = "cargo-atomfix", bin_name = "cargo atomfix", version, max_term_width = 100, no_binary_name = true)]
#[command(about = "Search the thread schedules of unmodified Rust", long_about = None)]
struct CargoLine {
    #[command(flatten)]
    arguments: cargo::Arguments,
    /// Print all details
    #[arg(short, long, global = true, display_order = 100)]
    verbose: bool,
    #[command(flatten)]
    isolation: Isolation,
}

#[derive(clap::Args)]
struct Isolation {
    /// Run the program in your real folders, where each execution can change files
    #[arg(long, global = true, display_order = 100, env = NO_SANDBOX, hide_env = true, value_parser = FalseyValueParser::new())]
    no_sandbox: bool,
    /// Let each execution reach the network, Unix sockets and devices of this machine
    #[arg(long, global = true, display_order = 100, env = ALLOW_SERVICES, hide_env = true, value_parser = FalseyValueParser::new())]
    allow_services: bool,
}

const LONG: &str = "Removes concurrency bugs from C and C++ programs: it learns from passing runs which accesses belong together, and \
links the program again with locks that keep them so. It also finds bugs, in Rust too, and writes source patches.";

const EPILOG: &str = "Example:
  atomfix cc -g -O2 -pthread main.c -o app
  atomfix profile ./app
  atomfix harden ./app -o app.hard
  atomfix check ./app.hard

Exit codes (cc and c++ return the compiler's):
    0  success; no failure found
    1  check, test, api, replay, fix: the named build fails
    2  wrong usage or input, or every profiling run failed
    3  a tool is missing or failed; run `atomfix doctor`
    4  check, test, api, fix: an execution hung, or no schedule ran to its end;
       with --require-complete: no failure found, but the search was incomplete
   70  a bug in atomfix
  130  check, test, api, fix: interrupted before any failure was found";

#[derive(Subcommand)]
enum Command {
    /// Check the toolchain, and say how to install what is missing
    Doctor(doctor::Arguments),
    /// Compile C like clang, and embed bitcode for the other commands
    #[command(disable_help_flag = true)]
    Cc(cc::Arguments),
    /// Compile C++ like clang++, and embed bitcode for the other commands
    #[command(name = "c++", disable_help_flag = true)]
    Cxx(cc::Arguments),
    /// Run the program and learn which pairs of accesses are atomic
    Profile(profile::Arguments),
    /// Infer locks from the profile, and write them to an editable plan
    Infer(infer::Arguments),
    /// Link the program again with locks, from its profile or a crash report
    Harden(harden::Arguments),
    /// Keep what was learned about a build folder, for package builds
    Export(export::Arguments),
    /// Build the program with monitors that hold threads to keep your properties
    Enforce(enforce::Arguments),
    /// Search thread schedules for failures; compare a hardened build with its original
    Check(check::Arguments),
    /// Search the thread schedules of every test in a build directory or a test program
    Test(test::Arguments),
    /// Generate concurrent tests of a C or C++ library, and search their schedules
    Api(api::Arguments),
    /// Build and explore a Rust package; the same as `cargo atomfix`
    Cargo(cargo::Arguments),
    /// Reproduce a failure from its schedule file
    Replay(replay::Arguments),
    /// Repair the failures of a test or stress load, in the source or in the binary
    Fix(fix::Arguments),
    /// Write the repair as an HTML page, a SARIF log or a source patch
    Report(report::Arguments),
    /// Replace the sleeps of a test with events and a schedule, and print the diff
    Migrate(migrate::Arguments),
    /// Write man pages and shell completions, for packaging
    #[command(hide = true)]
    Manuals(manuals::Arguments),
    /// Exit with 0 if one file is an installed copy of another, for the CMake module
    #[command(hide = true)]
    SameLink(installed::SameLink),
    /// Write the shipped form of a hardened file, for the CMake module
    #[command(hide = true)]
    Finish(installed::Finish),
}

fn parse() -> Result<(CommandLine, ArgMatches), clap::Error> {
    let Some(words) = cargo::words() else {
        let given = groups::listed(CommandLine::command()).try_get_matches()?;
        return Ok((CommandLine::from_arg_matches(&given)?, given));
    };
    let given = groups::shortened(CargoLine::command(), "cargo").try_get_matches_from(words)?;
    let CargoLine { arguments, verbose, isolation } = CargoLine::from_arg_matches(&given)?;
    Ok((CommandLine { command: Command::Cargo(arguments), verbose, isolation }, given))
}

/// Runs the command that the process's arguments name.
pub(crate) fn run() -> anyhow::Result<ExitCode> {
    if let Some(request) = cc::requested(std::env::args_os()) {
        return cc::run(request);
    }
    if let Some(ran) = cargo::as_runner() {
        return ran;
    }
    let (line, given) = match parse() {
        Ok(parsed) => parsed,
        Err(error) => {
            error.print()?;
            return Ok(if error.use_stderr() { Exit::Usage } else { Exit::Clean }.into());
        }
    };
    if let Some((command, given)) = given.subcommand() {
        conflicts::refuse_shared_files(given.subcommand().map_or(given, |(_, inner)| inner))?;
        conflicts::idle_options(command, given).iter().for_each(|warning| eprintln!("atomfix: warning: {warning}"));
    }
    if line.isolation.no_sandbox {
        sandbox::turn_off();
    }
    if line.isolation.allow_services {
        sandbox::allow_services();
    }
    let detail = if line.verbose { Detail::Full } else { Detail::Brief };
    match line.command {
        Command::Doctor(arguments) => doctor::run(&arguments, detail),
        Command::Cc(_) | Command::Cxx(_) => {
            Err(driver::Failure::usage("`cc` and `c++` must be the first argument", "put compiler options after them").into())
        }
        Command::Profile(arguments) => profile::run(arguments, detail),
        Command::Infer(arguments) => infer::run(arguments, detail),
        Command::Harden(arguments) => harden::run(arguments, detail),
        Command::Export(arguments) => export::run(&arguments),
        Command::Enforce(arguments) => enforce::run(arguments, detail),
        Command::Check(arguments) => check::run(arguments, detail),
        Command::Test(arguments) => test::run(arguments, detail),
        Command::Api(arguments) => api::run(arguments, detail),
        Command::Cargo(arguments) => cargo::run(arguments, detail),
        Command::Replay(arguments) => replay::run(arguments, detail),
        Command::Fix(arguments) => fix::run(arguments, detail),
        Command::Report(arguments) => report::run(arguments, detail),
        Command::Migrate(arguments) => migrate::run(arguments, detail),
        Command::Manuals(arguments) => manuals::run(&arguments, CommandLine::command()),
        Command::SameLink(arguments) => Ok(installed::same_link(&arguments)),
        Command::Finish(arguments) => installed::finish(&arguments),
    }
}
