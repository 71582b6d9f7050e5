//! Finds the thread of a library that has missed a signal in a hang. The proof is a replay: with one spurious wake-up of it, the test passes.

use explorer::protocol::habits::Habits;
use model::event::EventKind;
use model::ids::{SiteKey, ThreadId};
use model::trace::{Operation, Record};

use super::owner::is_library_thread;
use super::stacks::{Stacks, described};
use crate::base::error::Failure;
use crate::build::sources::Sources;
use crate::check::exploration;
use crate::check::runner::Runner;

/// Each of them costs a replay.
const MOST_TRIED: usize = 8;

/// That thread, in words. `replay` leads to the hang, and `records` are its trace.
pub(super) fn of(replay: &Runner<'_>, records: &[Record], sources: &Sources<'_>) -> Result<Option<String>, Failure> {
    for (thread, site) in suspects(records, sources).into_iter().take(MOST_TRIED) {
        let woken = replay.search(&replay.setup().with(Habits::waking(thread)))?;
        if exploration::has_ended(&woken) && woken.found.failures.is_empty() && woken.found.divergence.is_none() {
            let place = site.and_then(|site| sources.position(site)).map(|place| format!(" at {place}")).unwrap_or_default();
            return Ok(Some(format!("{thread} of the library misses a signal and waits{place}")));
        }
    }
    Ok(None)
}

/// The threads of libraries that wait on a condition in the end, which another thread has signaled. The latest signal comes first.
/// Each has the outermost site that no other waiter shares, since threads often start and wait in the same wrappers.
fn suspects(records: &[Record], sources: &Sources<'_>) -> Vec<(ThreadId, Option<SiteKey>)> {
    let (mut stacks, mut signals, mut waiters, mut sites) = (Stacks::default(), Vec::new(), Vec::new(), Vec::new());
    for record in records {
        let stack = stacks.follow(record, sources);
        match *record {
            Record::Done(signal) if matches!(signal.kind.kind(), EventKind::Signal | EventKind::Broadcast) => signals.push(signal),
            Record::Pending(Operation { thread, kind, range, .. }) if kind == EventKind::Waiting.code() => {
                let stack = stack.to_vec();
                sites.extend(stack.iter().map(|frame| frame.site));
                let age = signals.iter().rev().position(|signal| signal.range == range && signal.thread != thread);
                if is_library_thread(&described(&stack, sources), &described(stacks.creation(thread), sources)) {
                    waiters.extend(age.map(|age| (age, (thread, stack))));
                }
            }
            _ => {}
        }
    }
    waiters.sort_by_key(|&(age, _)| age);
    let is_own = |own: &SiteKey| sites.iter().filter(|&site| site == own).count() == 1;
    waiters.into_iter().map(|(_, (thread, stack))| (thread, stack.iter().map(|frame| frame.site).find(is_own))).collect()
}
