//! Recognizes a test whose executions are long only because threads poll while a timer runs.
//!
//! The gate disables a thread that spins, but not one that counts its polls, since the count may matter. On an idle machine such a thread
//! takes a million steps during a sleep of 100 ms. Where timers end at any step it takes a few, so most schedules should be run there.
//! This only divides the time: no step is left out, and no search is called complete for it.

use explorer::protocol::machine::Pace;
use explorer::runner::watch::Explored;
use explorer::select::config::Name;
use model::pair::Rw;

use crate::base::error::Failure;
use crate::check::exploration::{has_ended, is_failure};
use crate::check::runner::Runner;

/// `first` is the result of `runner`, which makes a test's first run.
pub(super) fn makes_it_long(runner: &Runner<'_>, first: &Explored) -> Result<bool, Failure> {
    let random = |pace| runner.search(&runner.setup().by(Name::Random).at(pace));
    // The first run keeps to one thread, so the writes of a stress test may not have been steps there.
    Ok(is_cut_while_polling(first) && has_ended(&random(Pace::Free)?) && is_cut_while_polling(&random(Pace::Idle)?))
}

/// Whether a run has hit the step limit, and no step of its second half has written shared memory.
fn is_cut_while_polling(run: &Explored) -> bool {
    let cut = run.found.failures.iter().find(|found| run.counts.cut > 0 && !is_failure(found));
    cut.is_some_and(|cut| !cut.steps[cut.steps.len() / 2..].iter().any(|step| step.kind.access().is_some_and(Rw::writes)))
}
