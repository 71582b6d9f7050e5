//! The event that the second step of a race becomes when the race is reversed.
//!
//! A compare-and-swap may then read another value, and so change between a read and a write. The answer must be exact, since wakeup trees
//! distinguish sequences by their dependences: a conservative guess would make independent steps siblings, each taken as covered by the
//! other. The value is the one that the first step overwrote, because any write between the two would have ordered them.

use model::event::{Comparison, Event, EventKind};

use super::history::History;
use super::race::{Race, Second};

/// What a step does when it is reversed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reversed {
    /// What it did.
    Same,
    /// This: a compare-and-swap that finds something else.
    Becomes(Event),
    /// We were not told what is in memory then.
    Unknown,
}

/// What the second step of a race becomes.
pub(super) fn reversed(history: &History, race: &Race) -> Reversed {
    let Second::At(at) = race.second else { return Reversed::Same };
    let ((_, first), (_, second)) = (history.step(race.first), history.step(at));
    let EventKind::CompareAndSwap { expected, .. } = second.kind else { return Reversed::Same };
    match (first.kind.access(), history.overwritten(race.first), second.range) {
        (Some((rw, _)), _, _) if !rw.writes() => Reversed::Same,
        (Some(_), Some(before), Some(range)) if first.range == second.range => {
            let finds = Comparison::of(before, expected, range.length);
            Reversed::Becomes(Event { kind: EventKind::CompareAndSwap { expected, finds }, ..*second })
        }
        _ => Reversed::Unknown,
    }
}
