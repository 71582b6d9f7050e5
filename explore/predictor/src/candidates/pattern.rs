//! The patterns, and an instance of one.

use model::ids::{SiteKey, ThreadId};
use model::trace::mix;

use crate::execution::{EventId, Execution};

/// A problematic order of accesses, 1 to 11 as numbered by Vaziri, Tip and Dolby. Lower-case letters are the other thread's accesses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Pattern {
    /// Two conflicting accesses at once.
    Race = 0,
    /// `R(x) w(x) W(x)`
    StaleRead = 1,
    /// `R(x) w(x) R(x)`
    UnrepeatableRead = 2,
    /// `W(x) r(x) W(x)`
    DirtyRead = 3,
    /// `W(x) w(x) R(x)`
    Overwritten = 4,
    /// `W(x) w(x) W(x)`
    LostWrite = 5,
    /// `W(x) w w W(y)`
    WritesInWrites = 6,
    /// `W(x) w(y) W(y) w(x)`
    WritesAcrossWrites = 7,
    /// `W(x) r r W(y)`
    ReadsInWrites = 8,
    /// `R(x) w w R(y)`
    WritesInReads = 9,
    /// `R(x) w(y) R(y) w(x)`
    WritesAcrossReads = 10,
    /// `W(x) r(y) W(y) r(x)`
    ReadsAcrossWrites = 11,
    /// `R(x) r(x) W(x)`, where both reads are the same check. It is serializable, but the other thread would then act too, as in a lazy
    /// initialization. No passing trace has that second write.
    RepeatedCheck = 12,
}

/// Events of a trace that would match a pattern in another order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Candidate {
    /// The pattern.
    pub pattern: Pattern,
    /// The events, in the pattern's order.
    pub events: Vec<EventId>,
    /// The event after which the first thread pauses. With the second of `events` it is the cut-point.
    pub pause: EventId,
    /// Identifies the pattern and its code, with calling contexts, across traces.
    pub key: u64,
}

pub(super) fn key(execution: &Execution, pattern: Pattern, events: &[EventId]) -> u64 {
    events.iter().fold(pattern as u64, |key, &at| mix(key, execution.events[at].operation.context.into()))
}

impl Candidate {
    /// The first thread's two accesses; for a race, its one access twice.
    pub(crate) fn window(&self, execution: &Execution) -> (EventId, EventId) {
        let first = self.events[0];
        (first, self.events.iter().copied().rfind(|&at| execution.events[at].thread() == execution.events[first].thread()).unwrap_or(first))
    }

    /// The thread that is interleaved.
    #[must_use]
    pub fn victim(&self, execution: &Execution) -> ThreadId {
        execution.events[self.pause].operation.thread
    }

    /// The frontier of the pair that it interleaves.
    #[must_use]
    pub fn frontier(&self, execution: &Execution) -> Option<[SiteKey; 2]> {
        let (first, second) = self.window(execution);
        execution.frontier(first, second).map(|(sites, _)| sites)
    }
}
