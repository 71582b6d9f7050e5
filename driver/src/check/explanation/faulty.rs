//! Suggests the line to edit for an atomicity violation, from the mutexes held at the pair's two accesses and at the one between them.

use explorer::protocol::found::TakenStep;
use explorer::violation::Violation;
use model::pair::Rw;
use predictor::execution::{Execution, Section};

use super::holds::change;
use crate::build::sources::Sources;
use crate::check::traced::Traced;

/// `None` if no access holds a mutex. The pair itself then says all.
pub(super) fn told(traced: &Traced<'_>, steps: &[TakenStep], pair: Violation, sources: &Sources<'_>) -> Option<String> {
    let execution = Execution::of(traced.records(), &|site| sources.users_function(site));
    let is_mutex = |section: &&Section| change(&execution.events()[section.since].operation).is_some();
    let held = |at: usize| {
        let event = execution.events().iter().position(|event| {
            event.step as usize == at + 1 && event.operation.thread == steps[at].thread && event.operation.kind.access().is_some()
        });
        event.map(|event| Vec::from_iter(execution.held(event).filter(is_mutex)))
    };
    let (first, remote, second) = (held(pair.first)?, held(pair.remote)?, held(pair.second)?);
    let has = |held: &[&Section], lock: u64| held.iter().any(|section| section.lock == lock);
    let access = |at: usize| {
        let verb = if steps[at].kind.access() == Some(Rw::Read) { "reads" } else { "writes" };
        Some(format!("{} {verb} at {}", steps[at].thread, sources.position(steps[at].site?)?))
    };
    let lacks = |at: usize, holder: usize| Some(format!("{} without the mutex that {} holds", access(at)?, steps[holder].thread));
    let is_unbroken = |section: &&Section| second.iter().any(|later| std::ptr::eq(*later, *section));
    let cause = match first.iter().find(|section| has(&remote, section.lock)) {
        Some(common) if is_unbroken(common) => format!("{} under a lock that {} holds too", access(pair.remote)?, steps[pair.first].thread),
        Some(common) if has(&second, common.lock) => {
            format!("the value that {} can be stale once the thread releases the mutex", access(pair.first)?)
        }
        Some(_) => lacks(pair.second, pair.remote)?,
        None if first.iter().any(is_unbroken) => lacks(pair.remote, pair.first)?,
        None if remote.is_empty() => return None,
        None => lacks(pair.first, pair.remote)?,
    };
    Some(format!("likely cause: {cause}"))
}
