//! `cargo atomfix`, also called as `atomfix cargo`: builds, explores and replays unmodified Rust.

mod selection;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context;
use driver::Failure;
use driver::cargo::{Filter, Goal};

use self::selection::Selection;
use super::{replay, test};
use crate::options;
use crate::render::paths::relative;
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::progress::{self, warn};

/// The name of the link to atomfix that cargo looks for.
const LINK: &str = "cargo-atomfix";

const EXAMPLES: &str = "Examples:
  cargo atomfix test -j 4                  Explore all tests that start threads
  cargo atomfix test -p queue --lib pop    Explore some unit tests of one package
  atomfix check $(cargo atomfix build)     Explore a package's program";

/// The command line of `cargo atomfix`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES, disable_help_subcommand = true)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(clap::Subcommand)]
enum Command {
    /// Build the tests, and search the thread schedules of each
    Test(Box<Test>),
    /// Rebuild a test if need be, and reproduce its failure from a schedule file
    Replay(Replay),
    /// Build binaries for the other commands of atomfix, and print their paths
    Build(Selection),
}

#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
struct Test {
    /// Run only tests whose name contains this text
    filter: Option<String>,
    /// More names, and libtest's --exact, --skip NAME, --ignored or --include-ignored
    #[arg(last = true, value_name = "ARGS")]
    arguments: Vec<String>,
    #[command(flatten)]
    suite: test::Suite,
    #[command(flatten)]
    selection: Selection,
}

#[derive(clap::Args)]
struct Replay {
    /// A schedule file written by `cargo atomfix test`
    schedule: PathBuf,
    /// Report the execution as hung after this time without a step
    #[arg(long, value_name = "SECONDS", default_value = options::step_timeout(), value_parser = options::seconds)]
    step_timeout: Duration,
    /// Replay again in gdb, and stop at the critical step
    #[arg(long)]
    gdb: bool,
}

/// This process's arguments after `cargo atomfix`, if it was called by cargo's name for it. Cargo repeats the word `atomfix`.
pub(super) fn words() -> Option<Vec<OsString>> {
    let mut words = std::env::args_os().peekable();
    words.next().filter(|program| is_called(program, LINK))?;
    words.next_if(|word| word == "atomfix");
    Some(words.collect())
}

/// Does the job of cargo's runner, if the process was called as that.
pub(super) fn as_runner() -> Option<anyhow::Result<ExitCode>> {
    let mut words = std::env::args_os();
    words.next().filter(|program| is_called(program, driver::cargo::RUNNER))?;
    let line = driver::cargo::describe_run(words.next()?.into());
    Some(line.map(|line| println!("{line}")).map(|()| Exit::Clean.into()).map_err(Into::into))
}

fn is_called(program: &OsString, name: &str) -> bool {
    Path::new(program).file_name().is_some_and(|own| own == name)
}

/// Runs the command.
pub(crate) fn run(arguments: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    let atomfix = std::env::current_exe().context("cannot find atomfix")?;
    match arguments.command {
        Command::Test(arguments) => run_tests(*arguments, &atomfix, detail),
        Command::Replay(arguments) => run_replay(arguments, &atomfix, detail),
        Command::Build(selection) => run_build(selection, &atomfix),
    }
}

fn run_tests(Test { filter, arguments, suite, selection }: Test, atomfix: &Path, detail: Detail) -> anyhow::Result<ExitCode> {
    let filter = Filter::parse(filter.into_iter().chain(arguments))?;
    let mut options = suite.options(PathBuf::new())?;
    if let Some((cluster, words)) = options.cluster.as_mut().zip(words()) {
        cluster.command = [atomfix.into(), "cargo".into()].into_iter().chain(words).collect();
    }
    let built = driver::cargo::build(&selection.options(Goal::Test)?, atomfix, &warn)?;
    options.target = built.root.file_name().map_or_else(|| built.root.clone(), PathBuf::from);
    suite.run(&options, detail, |observer, ended| driver::cargo::test(&built, &filter, &options, observer, ended))
}

fn run_replay(Replay { schedule, step_timeout, gdb }: Replay, atomfix: &Path, detail: Detail) -> anyhow::Result<ExitCode> {
    let binary = driver::cargo::rebuild(&schedule, atomfix, &warn)?;
    let options = driver::replay::Options {
        program: Some(binary.path),
        step_timeout,
        surroundings: binary.surroundings,
        ..driver::replay::Options::new(schedule)
    };
    let replayed = progress::shown(|observer| driver::cargo::replay(&options, observer))?;
    render::replay::show(&replayed, detail);
    let exit = replay::exit(&replayed)?;
    if gdb {
        crate::terminal::debugger::run(&replayed)?;
    }
    Ok(exit.into())
}

fn run_build(selection: Selection, atomfix: &Path) -> anyhow::Result<ExitCode> {
    let built = driver::cargo::build(&selection.options(Goal::Build)?, atomfix, &warn)?;
    if built.binaries.is_empty() {
        return Err(Failure::usage("the selected targets have no program", "select one with --tests, --examples or -p").into());
    }
    built.binaries.iter().for_each(|binary| println!("{}", relative(&binary.path.display().to_string())));
    Ok(Exit::Clean.into())
}
