//! Checks that the program's mutex calls reach the lock runtime. Injected locks need that if they are keyed by a mutex of the program, or
//! are reacquired after a wait.
//!
//! Exploration cannot check it, since the gate sees calls that the lock runtime misses. So the inputs of the link are inspected.

use std::path::Path;

use capture::{Bypass, Capture, Route};
use inference::decide::MutexCalls;
use model::plan::{Key, Lock, Plan};

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};

/// Whether a plan for this program can rely on these calls.
pub(crate) fn mutex_calls(capture: &Capture) -> Result<MutexCalls, Failure> {
    Ok(match capture::bypasses(capture, None)? {
        none if none.is_empty() => MutexCalls::Seen,
        all if all.iter().all(|bypass| bypass.route == Route::Library) => MutexCalls::OwnSeen,
        _ => MutexCalls::Unseen,
    })
}

/// Refuses a plan that would be void in a hardened build of `program`.
pub(crate) fn refuse_void(program: &Path, capture: &Capture, plan: &Plan) -> Result<(), Failure> {
    judge(program, plan, || capture::bypasses(capture, None), &|_| ())
}

/// Refuses a `hardened` form of `program` in which its plan is void, and warns if it may be.
pub(crate) fn verify([program, hardened]: [&Path; 2], capture: &Capture, plan: &Plan, observer: Observer<'_>) -> Result<(), Failure> {
    judge(program, plan, || capture::bypasses(capture, Some(hardened)), observer)
}

/// Whether a lock comes from the program's locking discipline alone. Its pairs then have no risk class.
pub(crate) fn is_of_discipline(lock: &Lock) -> bool {
    !lock.pairs.is_empty() && lock.pairs.iter().all(|pair| pair.risk.is_none())
}

fn judge(
    file: &Path,
    plan: &Plan,
    bypasses: impl FnOnce() -> Result<Vec<Bypass>, capture::CaptureError>,
    observer: Observer<'_>,
) -> Result<(), Failure> {
    let relying: Vec<&Lock> = plan.locks.iter().filter(|lock| lock.enabled && (lock.by == Key::Mutex || lock.resumes)).collect();
    if relying.is_empty() {
        return Ok(());
    }
    // The locking discipline concerns the file's own calls only.
    let missed = |bypass: Bypass| {
        let mut concerned = relying.iter().filter(|lock| bypass.route != Route::Library || !is_of_discipline(lock));
        Some((*concerned.find(|lock| lock.by == Key::Mutex || bypass.is_wait())?, bypass))
    };
    let Some((lock, bypass)) = bypasses()?.into_iter().filter_map(missed).min_by_key(|(_, bypass)| !bypass.is_own()) else { return Ok(()) };
    let what = format!("{}: {} ({}) relies on calls that the lock runtime does not see: {bypass}", file.display(), lock.id, lock.variable);
    if !bypass.is_own() {
        observer(Event::Warning(&format!("{what}; the lock does not exclude these calls, although `check` assumes that it does")));
        return Ok(());
    }
    let next = match lock.by {
        Key::Mutex => "harden the original without --plan, which chooses another mechanism",
        _ => "switch the lock off in the plan with 'enabled = false', and apply that with `harden --plan`",
    };
    Err(Failure::usage(what, next))
}
