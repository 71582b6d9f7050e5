//! SIGINT, SIGTERM and SIGHUP as a request to stop, so that `check` reports what it found and `profile` undoes a swap.

use std::path::Path;
use std::sync::OnceLock;

use driver::Failure;
use driver::wording::{counted, pasted};
use profiler::signals::Interrupt;

static INTERRUPT: OnceLock<Interrupt> = OnceLock::new();

/// From now on these signals only set the returned flag.
pub(crate) fn catch() -> Result<Interrupt, Failure> {
    let caught =
        Interrupt::catch().map_err(|error| Failure::usage(error.to_string(), "`atomfix doctor` checks what the machine allows"))?;
    Ok(INTERRUPT.get_or_init(|| caught).clone())
}

/// A signal to the process group also ends the compiler, which is then not to blame.
pub(crate) fn explain(failure: Failure) -> Failure {
    if requested() && failure.cause != driver::Cause::Usage { Failure::usage("interrupted", "") } else { failure }
}

/// Whether the user wants the exploration to end now.
pub(crate) fn requested() -> bool {
    INTERRUPT.get().is_some_and(Interrupt::requested)
}

/// What the user is told after an interruption: how far the exploration came, and how to go on.
pub(crate) fn told(checkpoint: Option<&Path>, schedules: u64) -> String {
    let explored = counted(schedules, "schedule");
    match checkpoint {
        Some(path) => format!("interrupted after {explored}; progress is saved in {}: run the same command to resume", pasted(path)),
        None => format!("interrupted after {explored}; use `--checkpoint FILE` to make a search resumable"),
    }
}
