//! `atomfix test`: explores the tests of a project's existing suite.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::{Command, ExitCode, Stdio};

use anyhow::Context;
use driver::check::Cluster;
use driver::suite::{Options, Outcome, Status, Tested};
use driver::{Failure, Observer};

use super::shared::{Search, SuiteReports};
use crate::options::{ALLOW_SERVICES, NO_SANDBOX};
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::{interruption, progress};

const EXAMPLES: &str = "Examples:
  atomfix test build -j 4 --timeout 300     Explore the tests of a CMake, Meson or Automake build
  atomfix test ./unit_tests --filter Queue  Explore some cases of one test program
  atomfix test ./server --swap -- ./t.sh    Explore a server under the clients of its script";

/// The command line of `test`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// A build directory, or one test program, built with `atomfix cc`
    #[arg(value_name = "BUILD_DIR|BINARY")]
    target: PathBuf,
    /// Further arguments of every test
    #[arg(last = true, value_name = "ARGS")]
    arguments: Vec<OsString>,
    /// Run only tests whose name contains this text; repeatable
    #[arg(long, value_name = "TEXT")]
    filter: Vec<String>,
    /// Skip tests whose name contains this text; repeatable
    #[arg(long, value_name = "TEXT", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    exclude: Vec<String>,
    /// Also make two of each test's own calls at the same time; this finds bugs with tests that use one thread
    #[arg(long)]
    overlap: bool,
    /// Explore a server under its own clients: the command after `--` starts both, and checks the responses
    #[arg(long, requires = "arguments", conflicts_with_all = ["overlap", "slurm", "memory_model", "max_stall"])]
    swap: bool,
    #[command(flatten)]
    suite: Suite,
}

/// The options that `cargo atomfix test` has too.
#[derive(clap::Args)]
#[command(mut_arg("timeout", |own| own.help("Spend this time on all tests together, after building [default: 60]")))]
#[command(mut_arg("jobs", |own| own.help("Run N tests at a time [default: 1]")))]
pub(super) struct Suite {
    #[command(flatten)]
    search: Search,
    /// Divide the tests among N Slurm jobs, each with -j CPUs and the whole --timeout
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1000))]
    slurm: Option<u32>,
    /// Count a failure that needs a long stall across a sleep or a timeout of the test
    #[arg(help_heading = "What to check", long)]
    fail_on_timing: bool,
    /// Fail only for failures that this file does not list
    #[arg(long, value_name = "FILE")]
    known_failures: Option<PathBuf>,
    /// Add this run's failures to the file of --known-failures
    #[arg(long, requires = "known_failures")]
    record_failures: bool,
    /// Then look for a verified source patch for each bug, as `atomfix fix --patch` does
    #[arg(long)]
    fix: bool,

    #[command(flatten)]
    reports: SuiteReports,
    /// Exit with 4 if no failure was found but some test was not explored completely
    #[arg(help_heading = "Report", long)]
    require_complete: bool,
    /// Exit with 4 if no failure was found but a smaller share of the threaded tests was explored
    #[arg(help_heading = "Report", long, value_name = "PERCENT", value_parser = clap::value_parser!(u8).range(0..=100))]
    require_explored: Option<u8>,
}

/// Runs the command.
pub(crate) fn run(
    Arguments { target, arguments, filter, exclude, overlap, swap, suite }: Arguments,
    detail: Detail,
) -> anyhow::Result<ExitCode> {
    let mut options = suite.options(target)?;
    (options.arguments, options.filters, options.excluded) = (arguments, filter, exclude);
    (options.overlap, options.swap) = (overlap, swap);
    let mut is_all_skipped = false;
    let exit = suite.run(&options, detail, |observer, ended| {
        driver::test(&options, observer, ended)
            .inspect(|tested| is_all_skipped = tested.outcomes.iter().all(|one| one.status == Status::Skipped))
    })?;
    if is_all_skipped && !overlap && !swap {
        eprintln!("  help: for tests that use one thread, --overlap makes two of their calls at the same time");
    }
    Ok(exit)
}

impl Suite {
    /// The same, for the driver.
    pub(super) fn options(&self, target: PathBuf) -> Result<Options, Failure> {
        let mut options = Options::new(target);
        self.search.set(&mut options);
        self.reports.set(&mut options);
        options.timing_fails = self.fail_on_timing;
        options.cluster = self.slurm.map(Cluster::of_this_command).transpose()?;
        (options.known_failures, options.records_failures) = (self.known_failures.clone(), self.record_failures);
        Ok(options)
    }

    /// Has `suite` explore its tests, and shows the results.
    pub(super) fn run(
        &self,
        options: &Options,
        detail: Detail,
        suite: impl FnOnce(Observer<'_>, &dyn Fn(&Outcome)) -> Result<Tested, Failure>,
    ) -> anyhow::Result<ExitCode> {
        interruption::catch()?;
        let tested = progress::shown_with_output(|observer, print| suite(observer, &|outcome| print(&render::test::line(outcome))));
        let tested = tested.map_err(interruption::explain)?;
        render::test::show(&tested, detail);
        tested.finished.clone()?;
        if self.fix && !options.is_job() {
            fix(&tested, options)?;
        }
        Ok(match self.why_incomplete(&tested.outcomes) {
            _ if tested.outcomes.iter().any(|outcome| outcome.status == Status::Failed) => Exit::Found,
            _ if interruption::requested() => Exit::Interrupted,
            Some(why) => {
                eprintln!("{}", render::test::plain(&format!("atomfix: exit code 4: {why}")));
                Exit::Incomplete
            }
            None => Exit::Clean,
        }
        .into())
    }

    fn why_incomplete(&self, outcomes: &[Outcome]) -> Option<String> {
        let has_hung = |outcome: &&Outcome| outcome.checked.as_ref().is_some_and(|checked| checked.explored.has_hung());
        let is_settled = |outcome: &&Outcome| match outcome.status {
            Status::Passed => outcome.checked.as_ref().is_some_and(|checked| checked.result.complete),
            status => status == Status::Skipped,
        };
        if let Some(hung) = outcomes.iter().find(has_hung) {
            return Some(format!("an execution of {} hung, or needs a higher --timeout", hung.name));
        }
        if let Some(failing) = outcomes.iter().find(|outcome| outcome.has_failing_script()) {
            return Some(format!("the script of {} fails in every run", failing.name));
        }
        if !outcomes.iter().any(|outcome| matches!(outcome.status, Status::Passed | Status::Timing | Status::Known)) {
            return Some("no test was explored".to_owned());
        }
        let [explored, threaded] = render::test::explored(outcomes);
        if let Some(least) = self.require_explored.filter(|&least| 100 * explored < usize::from(least) * threaded) {
            return Some(format!("--require-explored {least} is given, and only {explored} of {threaded} threaded tests were explored"));
        }
        let open = outcomes.iter().find(|outcome| self.require_complete && !is_settled(outcome))?;
        Some(format!("--require-complete is given, and {} has not passed a complete search", open.name))
    }
}

/// Runs `fix` on the first test of each bug. It is a process of its own, because it needs that test's folder and environment.
fn fix(tested: &Tested, options: &Options) -> anyhow::Result<()> {
    let atomfix = std::env::current_exe().context("--fix: cannot find atomfix")?;
    let (tests, mut patches): (BTreeSet<usize>, _) = (tested.bugs.iter().map(|bug| bug.tests[0]).collect(), Vec::new());
    for outcome in tests.into_iter().map(|test| &tested.outcomes[test]).take_while(|_| !interruption::requested()) {
        let Some(fix) = outcome.fix(&atomfix, options) else { continue };
        patches.push((outcome, run_fix(&outcome.name, fix)?));
    }
    render::test::show_patches(&patches);
    Ok(())
}

/// Runs one `fix` command. Returns its patch file, if it wrote a patch.
pub(super) fn run_fix(name: &str, (mut command, patch): (Command, PathBuf)) -> anyhow::Result<Option<PathBuf>> {
    println!("\n{}", render::test::plain(&format!("fixing {name}")));
    command.envs(
        [(NO_SANDBOX, !sandbox::is_on()), (ALLOW_SERVICES, sandbox::are_services_allowed())].map(|(name, on)| (name, on.to_string())),
    );
    // Without a patch, `fix` leaves that of an earlier run in place.
    let written_at = || patch.metadata().ok().filter(|file| file.len() > 0)?.modified().ok();
    let earlier = written_at();
    let status = command.stdin(Stdio::null()).status().context("--fix: cannot run atomfix")?;
    let is_written = status.success() && written_at() != earlier;
    Ok(is_written.then_some(patch))
}
