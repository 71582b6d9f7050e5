//! The failures of executions that do not end: a livelock, and the step limit.

use alloc::collections::BTreeMap;
use alloc::string::String;

use explorer::strategy::Step;
use model::ids::{SiteKey, ThreadId};
use model::report::FailureKind;

use crate::engine::host::failure::Failed;
use crate::engine::state::recorder::{Recorded, Recorder};
use crate::engine::state::rounds::Round;

/// Once in so many steps it is asked whether an execution is to go on.
pub(crate) const REVIEW: u64 = 4096;

/// Threads go round.
pub(crate) fn livelock(recorder: &Recorder, &Round { first, took: threads, .. }: &Round) -> Failed {
    let round = recorder.steps.get(usize::try_from(first.saturating_sub(recorder.dropped)).unwrap_or(0)..).unwrap_or_default();
    // Wherever in the round it was found out: the same failure.
    let steps = || round.iter().map(|recorded| recorded.step);
    let place = |thread: ThreadId| steps().filter(|step| step.thread == thread).filter_map(|step| step.event.site).min();
    let at = |thread: ThreadId| place(thread).map_or_else(String::new, |site| alloc::format!(" at {site}"));
    let message = if threads.len() == 1 {
        "a thread retries forever, and no other thread can run"
    } else {
        "threads retry forever: each runs, but none makes progress"
    };
    let failed = Failed::new(FailureKind::Livelock, threads.first(), threads.first().and_then(place), message);
    Failed { details: threads.iter().map(|thread| alloc::format!("{thread} loops{}", at(thread))).collect(), ..failed }
}

/// The place is where most steps were: the same failure, wherever the execution was cut.
pub(crate) fn step_limit(steps: &[Recorded], limit: u64) -> Failed {
    let mut places: BTreeMap<(SiteKey, ThreadId), u64> = BTreeMap::new();
    for Recorded { step: Step { thread, event }, .. } in steps {
        if let Some(site) = event.site {
            *places.entry((site, *thread)).or_default() += 1;
        }
    }
    let place = places.iter().max_by_key(|(_, steps)| **steps).map(|(place, _)| *place);
    let message = alloc::format!("the execution did not end within {limit} steps");
    Failed::new(FailureKind::StepLimit, place.map(|(_, thread)| thread), place.map(|(site, _)| site), &message)
}
