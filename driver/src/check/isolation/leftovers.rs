//! Detects failures that are caused by the files of an earlier execution. Without a sandbox, an aborted execution leaves its files behind,
//! as a killed process does.

use explorer::protocol::found::FoundFailure;
use explorer::protocol::setup::{End, Setup};
use explorer::runner::watch::Explored;

use crate::base::error::Failure;
use crate::check::exploration::is_failure;
use crate::check::runner::Runner;

/// Refuses a search whose failures all come in its first execution now, and did not then. `again` searches by another setup.
pub(in crate::check) fn refuse_leftovers(
    runner: &Runner<'_>,
    explored: &Explored,
    again: impl Fn(&Runner<'_>) -> Result<Explored, Failure>,
) -> Result<(), Failure> {
    let failures = Vec::from_iter(explored.found.failures.iter().filter(|found| is_failure(found)));
    if sandbox::is_on() || failures.is_empty() {
        return Ok(());
    }
    let come_earlier = |setup: Setup| {
        let now = again(&runner.asking(setup.unsimplified())).map(|now| now.found.failures).unwrap_or_default();
        let is_earlier = |now: &FoundFailure, then: &FoundFailure| (now.kind, now.site) == (then.kind, then.site) && now.first < then.first;
        failures.iter().all(|then| now.iter().any(|now| is_earlier(now, then)))
    };
    // One execution is quick, but only a search with the same bound is sure to begin with the same schedule.
    if !come_earlier(runner.setup().at_most(1)) || !come_earlier(runner.setup().until(End::FirstFailure)) {
        return Ok(());
    }
    Err(Failure::usage(
        format!(
            "{}: a schedule that passed at first fails now, so an earlier execution has changed external state, such as a file",
            runner.name()
        ),
        "reset that state, and run with a sandbox (see `atomfix doctor`), or have the test clean up before it starts",
    ))
}
