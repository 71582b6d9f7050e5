//! Directs a random schedule at a candidate: the second phase of AssetFuzzer and of RaceFuzzer.
//!
//! Unlike in the papers, the run first repeats the observed schedule up to the candidate. So it meets the same objects in the same state,
//! however late in a long execution that is.

use model::prediction::direction::{Aim, Direction, Target};

use crate::candidates::{Candidate, Pattern};
use crate::execution::{EventId, Execution};
use crate::legs::legs;

/// Threads that are not paused switch after about so many steps.
const SLICE: u32 = 16;

/// The direction that brings a candidate about.
#[must_use]
pub fn direction(execution: &Execution, candidate: &Candidate) -> Direction {
    // An access that must come first anyway is part of the prefix. While its thread is the only one, it is not even a scheduling point.
    let (first, second) = candidate.window(execution);
    let is_forced = execution.precedes(first, candidate.events[1]);
    let events = &candidate.events[usize::from(is_forced)..];
    let entry = |at: EventId| execution.held(at).last().map_or(at, |outermost| outermost.acquire);
    let target = |(n, &at): (usize, &EventId)| {
        let event = &execution.events[at];
        // The vulnerable window lockset: what the thread releases before its next target.
        let next = events[n + 1..].iter().find(|&&next| execution.events[next].thread() == event.thread());
        let releases = execution.held(at).filter_map(|section| section.release).filter(|release| next.is_none_or(|next| release < next));
        Target {
            thread: event.operation.thread,
            context: event.operation.context,
            address: event.bytes().start,
            entry: execution.events[entry(at)].operation.context,
            releases: if candidate.pattern == Pattern::Race { 0 } else { releases.map(|_| 1).sum() },
        }
    };
    Direction {
        legs: legs(execution, 0..entry(candidate.events[1]).min(if is_forced { entry(second) } else { first })),
        aim: if candidate.pattern == Pattern::Race { Aim::Race } else { Aim::Pattern },
        targets: events.iter().enumerate().map(target).collect(),
        slice: SLICE,
        ..Direction::default()
    }
}
