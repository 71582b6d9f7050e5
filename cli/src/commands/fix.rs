//! `atomfix fix`: harden and explore in turns, until no failure is found.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use driver::check::Verdict;
use driver::fix::Options;
use driver::fix::load::{Load, Start};
use driver::report::Format;
use driver::{Failure, Observer, servers};
use report::bugs::Diagnosed;
use report::suite;

use explorer::runner::surroundings::Surroundings;

use super::race_reports::RaceReports;
use super::shared::{Reports, Search};
use crate::options::{Choices, write_json};
use crate::render::summary::Summary;
use crate::render::{self, Detail};
use crate::terminal::exit::Exit;
use crate::terminal::{interruption, progress};

const EXAMPLES: &str = "Examples:
  atomfix fix ./app -o app.fixed -- small.in             Repair the failures of ./app small.in
  atomfix fix ./app --patch app.patch                    Write the repair as a source patch
  atomfix fix ./app --try mine.patch                     Judge a patch that you wrote
  atomfix fix libq.so -o libq.fixed.so -- ./load         Repair a library under a stress load
  atomfix fix ./app -o app.fixed --schedule a.schedule   Start from a failure that `check` found";

/// The command line of `fix`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES, mut_arg("paper", |paper| paper.hide(true)))]
#[command(mut_arg("timeout", |own| own.help("Stop after this time, and keep the best result [default: 120]")))]
#[command(mut_arg("jobs", |own| own.help("Compile and judge a patch on N threads [default: all cores]")))]
#[command(mut_arg("max_schedules", |own| own.help("Run N schedules in each search [default: a few seconds' worth]")))]
// Injected locks keep pairs of accesses atomic, and a data race need not have such a pair.
#[command(mut_arg("races", |own| own.help("With --patch or --try: count data races as failures").conflicts_with("output")))]
pub(crate) struct Arguments {
    /// The program, built with `atomfix cc`. For a shared library, ARGS is a test or a stress load that uses it
    program: PathBuf,
    /// Write the repaired program to this file
    #[arg(short, long, value_name = "OUT", required_unless_present_any = ["patch", "tried"])]
    output: Option<PathBuf>,
    /// Write a source patch to this file, after compiling and verifying it
    #[arg(long, value_name = "FILE")]
    patch: Option<PathBuf>,
    /// Judge the unified diff in this file, and change nothing; exit with 0 if it is verified
    #[arg(long = "try", value_name = "FILE", conflicts_with_all = ["output", "patch", "schedule", "sarif", "html", "race_report"])]
    tried: Option<PathBuf>,
    /// Repair a server under its own clients: the command after `--` starts both, and checks the responses
    #[arg(long, requires = "arguments", conflicts_with_all = ["schedule", "memory_model", "max_stall"])]
    swap: bool,
    /// Start from this failing schedule
    #[arg(long, value_name = "FILE")]
    schedule: Option<PathBuf>,
    #[command(flatten)]
    race_reports: RaceReports,
    #[command(flatten)]
    search: Search,
    /// The program's arguments
    #[arg(last = true, value_name = "ARGS")]
    arguments: Vec<OsString>,
    #[command(flatten)]
    reports: Reports,
    #[command(flatten)]
    choices: Choices,
}

/// Runs the command.
pub(crate) fn run(arguments: Arguments, detail: Detail) -> anyhow::Result<ExitCode> {
    let Arguments { program, output, patch, tried, swap, schedule, race_reports, search, arguments, reports, choices } = arguments;
    reports.refuse_unwritable()?;
    let (settings, timeout, started) = (search.settings(), search.timeout.unwrap_or(Options::TIMEOUT), Instant::now());
    patch.iter().try_for_each(|patch| driver::patch::refuse_output(&program, patch))?;
    let wants_program = output.is_some();
    let output = output.map_or_else(|| driver::patch::spare_output(&program), Ok)?;
    let (interrupt, stop) = (interruption::catch()?, interruption::requested);
    let (infer, surroundings) = (choices.options(program), Surroundings::default());
    let named = Options { infer, output, arguments, schedule, timeout, settings, surroundings, interrupt, stop };
    race_reports.repair(&mut Summary::new(detail), &named.infer, Some(timeout / 4))?;
    let mut named = Options { timeout: timeout.saturating_sub(started.elapsed()), ..named };
    let wishes = Wishes { tried, patch, wants_program, json: reports.json.clone(), started };
    if swap && let Some(exit) = hotfix(&named, Start::ByCommand, &wishes, detail)? {
        write_reports(&reports, &named.infer.program, exit, started.elapsed())?;
        return Ok(exit.into());
    }
    if swap {
        let record =
            |observer: Observer<'_>| servers::record(&named.infer.program, &named.arguments, wishes.time_left(timeout), stop, observer);
        named.arguments = progress::interruptible(|observer| servers::busiest(record(observer)?, observer))?;
    }
    let options = progress::shown(|observer| named.host(observer))?;
    let exit = driver::fix::as_its_test(&options, &progress::warn, |surroundings| {
        let named = Options { surroundings: surroundings.clone(), ..named };
        if !swap && let Some(exit) = hotfix(&named, Start::Direct, &wishes, detail)? {
            return Ok(exit);
        }
        eprintln!("atomfix: taking this for a test, and exploring its schedules; a stress load is long, and fails on real threads");
        let timeout = wishes.time_left(timeout);
        repair(Options { timeout, ..named }, &Options { timeout, surroundings, ..options.clone() }, wishes, detail)
    })??;
    let exit = exit.unless(servers::doubt_after_repair(&options.arguments).as_deref());
    write_reports(&reports, &options.infer.program, exit, started.elapsed())?;
    Ok(exit.into())
}

/// For JUnit the whole repair is one test. The other two files are those of `atomfix report`.
fn write_reports(reports: &Reports, program: &Path, exit: Exit, time: Duration) -> Result<(), Failure> {
    let (verdict, summary) = match exit {
        Exit::Clean => (suite::Verdict::Passed, "no failure is left"),
        Exit::Found => (suite::Verdict::Failed, "a failure is left, or has no verified patch"),
        _ => (suite::Verdict::Skipped, "the search was interrupted or inconclusive"),
    };
    let junit = || suite::junit(&program.display().to_string(), &[suite::Case::new("fix", verdict, summary, time.as_secs_f64())]);
    let mut written = reports.junit.iter().try_for_each(|path| driver::write(path, junit().as_bytes()));
    for (output, format) in [(&reports.sarif, Format::Sarif), (&reports.html, Format::Html)] {
        let Some(output) = output.clone() else { continue };
        let options = driver::report::Options { program: program.to_owned(), format, output, collisions: None };
        written = written.and(driver::report(&options, &progress::warn).map(drop));
    }
    written
}

/// What the user wants of the repair.
struct Wishes {
    tried: Option<PathBuf>,
    patch: Option<PathBuf>,
    wants_program: bool,
    json: Option<PathBuf>,
    started: Instant,
}

impl Wishes {
    fn time_left(&self, timeout: Duration) -> Duration {
        timeout.saturating_sub(self.started.elapsed())
    }
}

/// Repairs a stress load. `None` if the test is no such load.
fn hotfix(options: &Options, start: Start, wishes: &Wishes, detail: Detail) -> anyhow::Result<Option<Exit>> {
    let (verbose, for_patch) = (detail == Detail::Full, wishes.patch.is_some() || wishes.tried.is_some());
    let load = progress::repairing(verbose, |observer| Load::recognize(options, start, for_patch, observer))?;
    let Some(mut load) = load else { return Ok(None) };
    // A patch alone needs no passing run and no host with bitcode to be explored.
    if !wishes.wants_program && progress::repairing(verbose, |observer| load.is_short(observer))? {
        return Ok(None);
    }
    eprintln!("atomfix: taking this for a stress load, which judges each repair on real threads");
    if let Some(file) = &wishes.tried {
        let judged = progress::repairing(verbose, |observer| driver::patch::try_under_load(&load, file, observer))?;
        return show_tried(options, file, &judged, wishes.json.as_deref()).map(Some);
    }
    let (hotfix, patched) = progress::repairing(verbose, |observer| match &wishes.patch {
        Some(patch) => driver::patch::patch_under_load(&mut load, patch, observer).map(|(hotfix, bugs)| (hotfix, Some((patch, bugs)))),
        None => driver::fix::load::repair(&mut load, observer).map(|hotfix| (hotfix, None)),
    })?;
    if hotfix.is_recorded && hotfix.written.is_none() && !interruption::requested() {
        eprintln!("atomfix: it fails only with injected delays, and no lock was confirmed to help");
        return Ok(None);
    }
    if wishes.wants_program {
        render::load::show(options, &hotfix, detail)?;
        patched.iter().for_each(|_| println!());
    }
    let mut json = render::load::json(options, &hotfix);
    let is_patched = patched.map(|(patch, diagnosed)| {
        json["bugs"] = render::bugs::diagnosed(options, &diagnosed)["bugs"].take();
        show_patch(patch, diagnosed, detail)
    });
    write_json(wishes.json.as_deref(), || json)?;
    Ok(Some(match hotfix.verdict() {
        _ if interruption::requested() => Exit::Interrupted,
        _ if is_patched == Some(false) => Exit::Found,
        _ if !wishes.wants_program => Exit::Clean,
        driver::fix::load::Verdict::Repaired => Exit::Clean,
        driver::fix::load::Verdict::Left => Exit::Found,
        _ => Exit::Incomplete,
    }))
}

fn show_tried(options: &Options, file: &Path, judged: &driver::patch::Judged, json: Option<&Path>) -> anyhow::Result<Exit> {
    if interruption::requested() {
        return Ok(Exit::Interrupted);
    }
    render::tried::show(file, judged);
    write_json(json, || render::bugs::judged(options, file, judged))?;
    Ok(if judged.refusals.is_empty() { Exit::Clean } else { Exit::Found })
}

/// `named` has the program or library that the user named, and `options` the program that runs.
fn repair(mut named: Options, options: &Options, wishes: Wishes, detail: Detail) -> anyhow::Result<Exit> {
    let (Wishes { tried, patch, wants_program, json, .. }, timeout) = (wishes, named.timeout);
    if let Some(file) = tried {
        let judged = progress::interruptible(|observer| driver::patch::try_patch(options, &file, observer))?;
        return show_tried(options, &file, &judged, json.as_deref());
    }
    if let Some(patch) = patch.as_ref().filter(|_| !wants_program && options.schedule.is_none()) {
        let diagnosed = progress::interruptible(|observer| driver::patch::find_and_patch(options, patch, observer))?;
        write_json(json.as_deref(), || render::bugs::diagnosed(options, &diagnosed))?;
        let exit = match show_patch(patch, diagnosed, detail) {
            _ if interruption::requested() => Exit::Interrupted,
            true => Exit::Clean,
            false => Exit::Found,
        };
        return Ok(exit);
    }
    let started = Instant::now();
    if patch.is_some() {
        named.timeout /= 2;
    }
    let fixed = progress::repairing(detail == Detail::Full, |observer| driver::fix(&named, observer))?;
    render::fix::show(options, &fixed, &driver::harden::limits(&named.infer.program, &fixed.hardened.plan, None)?, detail);
    if interruption::requested() {
        eprintln!("atomfix: interrupted; {} has the best plan so far, and the same command goes on from it", options.output.display());
    }
    fixed.finished.clone()?;
    let mut is_patched = None;
    if !interruption::requested() {
        progress::shown(|observer| driver::patch::remember(options, &fixed, observer));
        let left = timeout.saturating_sub(started.elapsed());
        is_patched = patch.map(|patch| write_patch(options, &patch, left, detail)).transpose()?;
    }
    write_json(json.as_deref(), || render::bugs::diagnosed(options, &driver::patch::diagnosed(&options.infer.program)))?;
    Ok(match () {
        () if is_patched == Some(false) && !interruption::requested() => Exit::Found,
        () if is_patched == Some(true) && !wants_program && !fixed.before.result.failures.is_empty() => Exit::Clean,
        () if !fixed.left.is_empty() || fixed.given.is_some() => Exit::Found,
        () if interruption::requested() => Exit::Interrupted,
        () if matches!(fixed.after.verdict(), Verdict::Hung | Verdict::NoResult) => Exit::Incomplete,
        () => Exit::Clean,
    })
}

fn write_patch(options: &Options, output: &Path, timeout: Duration, detail: Detail) -> anyhow::Result<bool> {
    let patching = driver::patch::Options::after(options, output, timeout);
    let diagnosed = progress::interruptible(|observer| driver::patch(&patching, observer))?;
    println!();
    Ok(show_patch(output, diagnosed, detail))
}

/// Returns whether every bug has its patch.
fn show_patch(output: &Path, diagnosed: Diagnosed, detail: Detail) -> bool {
    let is_patched = diagnosed.bugs.iter().all(|bug| bug.patch.is_some());
    match interruption::requested() && diagnosed.bugs.is_empty() {
        true => println!("{}: interrupted before a failure was found", render::report::unwritten(output)),
        false => render::report::show_patch(output, &diagnosed.into(), detail),
    }
    is_patched
}
