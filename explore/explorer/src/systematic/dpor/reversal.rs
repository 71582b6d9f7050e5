//! Predicts what the second step of a race would do if it ran before the first.
//!
//! A compare-and-swap would then read the value that the first step overwrote, since any write between the two would have ordered them.
//! So it may fail where it succeeded, and be a read in place of a write, or the reverse. The prediction must be exact: if two independent
//! steps were taken as conflicting, DPOR would queue both orders in its wakeup tree, and then skip each as covered by the other.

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
