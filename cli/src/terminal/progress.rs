//! A stage's events on stderr: warnings, and progress as a spinner or, in a log, as a line now and then.

use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use driver::wording::{about, counted};
use driver::{Event, Failure, Observer};
use explorer::runner::watch::Progress;
use indicatif::ProgressBar;
use model::report::Estimate;
use sysinfo::System;

use super::exit::Exit;
use super::{interruption, memory};

/// The time between two lines of progress in a log.
const INTERVAL: Duration = Duration::from_secs(15);

/// The time between two checks of the memory.
const TICK: Duration = Duration::from_millis(250);

/// Runs a stage under a spinner, which is gone when this returns.
pub(crate) fn shown<T>(stage: impl FnOnce(Observer<'_>) -> T) -> T {
    shown_with_output(|observer, _| stage(observer))
}

/// The same for a stage that the user may interrupt.
pub(crate) fn interruptible<T>(stage: impl FnOnce(Observer<'_>) -> Result<T, Failure>) -> Result<T, Failure> {
    shown(stage).map_err(interruption::explain)
}

/// The same for a search for repairs. It shows what it tries only if it is `verbose`.
pub(crate) fn repairing<T>(verbose: bool, stage: impl FnOnce(Observer<'_>) -> Result<T, Failure>) -> Result<T, Failure> {
    let is_shown = |event: &Event<'_>| verbose || !matches!(event, Event::Trying { .. });
    interruptible(|observer| stage(&|event| Some(event).filter(is_shown).map_or((), observer)))
}

/// As [`shown`], for a stage that prints lines to stdout meanwhile.
pub(crate) fn shown_with_output<T>(stage: impl FnOnce(Observer<'_>, &dyn Fn(&str)) -> T) -> T {
    let spinner = ProgressBar::new_spinner();
    let (running, ended) = channel::<()>();
    let watched = spinner.clone();
    // Without the thread the stage merely runs unwatched.
    let _ = std::thread::Builder::new().spawn(move || watch(&watched, &ended));
    if !spinner.is_hidden() {
        spinner.enable_steady_tick(Duration::from_millis(100));
    }
    let observer = |event: Event<'_>| match event {
        Event::Warning(text) => spinner.suspend(|| eprintln!("atomfix: {text}")),
        Event::Trying { constraint, failure } => spinner.suspend(|| eprintln!("{failure}: trying: {constraint}")),
        Event::Patching(title) => spinner.set_message(format!("compiling a patch: {title}")),
        Event::Proposing => spinner.set_message("writing candidate patches"),
        Event::Judging => spinner.set_message("checking the patch against other callers"),
        Event::Reading => spinner.set_message("reading bitcode and profiles"),
        Event::Inferring => spinner.set_message("inferring locks"),
        Event::Deciding { step, steps } => spinner.set_message(format!("inferring locks: step {step} of {steps}")),
        Event::Measuring => spinner.set_message("timing both builds"),
        Event::Running => spinner.set_message("trying the hardened file"),
        Event::RecordingLoad => spinner.set_message("recording the load"),
        Event::RunningLoad { build, run, .. } => spinner.set_message(format!("run {run} with {build}")),
        Event::Building => spinner.set_message("building"),
        Event::Compiling { done, units, .. } => spinner.set_message(format!("building: {done} of {} compiled", counted(units, "unit"))),
        Event::Profiling { runs, passed, failed } => spinner.set_message(format!("run {} of {runs}, {failed} failed", passed + failed + 1)),
        Event::Forcing { run } => spinner.set_message(format!("forcing interleavings, run {run}")),
        Event::Testing { ended, tests } => spinner.set_message(format!("{ended} of {} done", counted(tests, "test"))),
        Event::ExploringSuite { ended, tests, schedules, .. } => {
            spinner.set_message(format!("{ended} of {} done, {}", counted(tests, "test"), counted(schedules, "schedule")));
        }
        Event::Exploring { program, progress } => spinner.set_message(exploring(program, progress)),
    };
    let warn = || sandbox::newly_withheld().into_iter().for_each(|what| observer(Event::Warning(&withheld(what))));
    let result = stage(&|event| (warn(), observer(event)).1, &|line| spinner.suspend(|| println!("{line}")));
    warn();
    drop(running);
    spinner.finish_and_clear();
    result
}

/// Logs the progress of a stage, and ends the process if that takes too much memory.
fn watch(spinner: &ProgressBar, ended: &Receiver<()>) {
    let (mut system, mut next_line) = (System::new(), INTERVAL);
    while ended.recv_timeout(TICK) == Err(RecvTimeoutError::Timeout) {
        if let Some(why) = system.as_mut().ok().and_then(memory::excess) {
            spinner.finish_and_clear();
            eprintln!("atomfix: stopped at `{}`: {why}", spinner.message());
            std::process::exit(Exit::Usage as i32);
        }
        if spinner.is_hidden() && spinner.elapsed() >= next_line {
            next_line = spinner.elapsed() + INTERVAL;
            eprintln!("[{} s] {}", spinner.elapsed().as_secs(), spinner.message());
        }
    }
}

/// The observer of a stage that shows no progress.
pub(crate) fn warn(event: Event<'_>) {
    if let Event::Warning(text) = event {
        eprintln!("atomfix: {text}");
    }
}

fn withheld(what: &sandbox::Withheld) -> String {
    format!("warning: the sandbox has kept the program from {what}\n  help: {}", what.help())
}

fn exploring(program: &str, progress: Progress) -> String {
    let of = match progress.estimate {
        Some(Estimate::Schedules(schedules)) => format!(" of {}", about(schedules)),
        Some(Estimate::Unseen(unseen)) => format!(", {:.0}% new", 100.0 * unseen),
        None => String::new(),
    };
    format!("{program}: {}{of}, {} failed", counted(progress.schedules, "schedule"), progress.failed)
}
