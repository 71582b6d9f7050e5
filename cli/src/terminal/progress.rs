//! A stage's events on stderr: warnings always, progress on a terminal only.

use std::time::Duration;

use driver::wording::{about, counted};
use driver::{Event, Observer};
use explorer::target::watch::Progress;
use indicatif::ProgressBar;
use model::report::Estimate;

/// Runs a stage under a spinner, which is gone when this returns.
pub(crate) fn shown<T>(stage: impl FnOnce(Observer<'_>) -> T) -> T {
    let spinner = ProgressBar::new_spinner();
    if !spinner.is_hidden() {
        spinner.enable_steady_tick(Duration::from_millis(100));
    }
    let result = stage(&|event| match event {
        Event::Warning(text) => spinner.suspend(|| eprintln!("atomfix: {text}")),
        Event::Building => spinner.set_message("building"),
        Event::Profiling { runs, passed, failed } => spinner.set_message(format!("run {} of {runs}, {failed} failed", passed + failed + 1)),
        Event::Exploring { program, progress } => spinner.set_message(exploring(program, progress)),
        _ => {}
    });
    spinner.finish_and_clear();
    result
}

fn exploring(program: &str, progress: Progress) -> String {
    let of = match progress.estimate {
        Some(Estimate::Schedules(schedules)) => format!(" of {}", about(schedules)),
        Some(Estimate::Unseen(unseen)) => format!(", {:.0}% new", 100.0 * unseen),
        None => String::new(),
    };
    format!("{program}: {}{of}, {} failed", counted(progress.schedules, "schedule"), progress.failed)
}
