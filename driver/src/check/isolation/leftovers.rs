//! Without a sandbox, an execution that was cut short leaves its files as a kill would, and later ones may fail over them.

use explorer::target::found::FoundFailure;
use explorer::target::watch::Explored;

use crate::base::error::Failure;
use crate::check::exploration::is_failure;

/// Refuses a search whose failures all come in its first execution now, and did not then. `first` repeats that execution.
pub(in crate::check) fn refuse_leftovers(
    name: &str,
    explored: &Explored,
    first: impl FnOnce() -> Result<Explored, Failure>,
) -> Result<(), Failure> {
    let failures = Vec::from_iter(explored.found.failures.iter().filter(|found| is_failure(found)));
    if sandbox::is_on() || failures.is_empty() {
        return Ok(());
    }
    let again = first()?.found.failures;
    let comes_earlier =
        |found: &&FoundFailure| again.iter().any(|now| (now.kind, now.site) == (found.kind, found.site) && now.first < found.first);
    if !failures.iter().all(comes_earlier) {
        return Ok(());
    }
    Err(Failure::usage(
        format!("{name}: a schedule that passed at first fails now, so an earlier execution has left something behind"),
        "remove what it has left, and run with a sandbox (see `atomfix doctor`), or have the test clean up before it starts",
    ))
}
