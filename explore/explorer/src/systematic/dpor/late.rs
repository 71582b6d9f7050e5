//! Races of blocking system calls: a call that blocks on a full or empty pipe races with the call that filled or drained it.
//!
//! Say two threads write to a pipe with room for one item. The second blocks until a third thread reads. That read orders the two writes,
//! so ordinary race detection misses that the second could have gone first. Locks have the same problem (`History::overtaken`), but their
//! holders are known.
//!
//! Either the first call disables the pending second one (`stopped`), or the second arrives later, and the engine reports which call
//! exhausted its descriptor (`came_late`), at the latest when no thread can run. Earlier such calls are found once that race is reversed.
//!
//! Conversely, a call cannot precede the call that unblocked it, although the two conflict (`had_to_wait`).

use alloc::vec::Vec;

use model::event::{Event, EventKind};
use model::ids::ThreadId;

use super::history::History;
use super::race::{Race, Remedy, Second};
use crate::base::threads::ThreadSet;
use crate::interface::strategy::Point;

/// Reports the races of the last step with the calls of threads that were enabled before it and have to wait now.
pub(super) fn stopped(history: &History, last: usize, before: &ThreadSet, point: &Point<'_>, races: &mut Vec<Race>) {
    let (by, event) = history.step(last);
    if event.kind != EventKind::External {
        return;
    }
    for thread in before.difference(point.enabled).iter().filter(|&thread| thread != by) {
        if let Some(event) = call(point.pending, thread) {
            races.push(Race { first: last, second: Second::Pending(thread, event, last + 1), remedy: Remedy::Reverse });
        }
    }
}

/// Reports the races of those who lack something with the last step that has left nothing of it.
pub(super) fn came_late(history: &mut History, lacking: &mut Vec<(ThreadId, u32)>, pending: &[Option<Event>], races: &mut Vec<Race>) {
    for (thread, what) in lacking.drain(..) {
        let Some(event) = call(pending, thread) else { continue };
        if let Some(first) = history.emptied_by(thread, &event, what) {
            races.push(Race { first, second: Second::Pending(thread, event, history.len()), remedy: Remedy::Reverse });
        }
    }
}

/// Whether the second step of a race is a call that its thread was about to make when the first one came, and could not before that call or a
/// later one let it: nothing that could come before the first one does. `could` says who was enabled before a step.
pub(super) fn had_to_wait(history: &History, could: impl Fn(ThreadId, usize) -> bool, race: &Race) -> bool {
    let Second::At(second) = race.second else { return false };
    let (thread, event) = history.step(second);
    let waited = || !could(thread, race.first) && history.previous(second).is_some_and(|previous| previous < race.first);
    let is_call = |step| history.step(step).1.kind == EventKind::External;
    event.kind == EventKind::External && waited() && (race.first..second).find(|&step| could(thread, step + 1)).is_some_and(is_call)
}

/// The system call that a thread is about to make, or to give up.
fn call(pending: &[Option<Event>], thread: ThreadId) -> Option<Event> {
    let is_timed = |event: &Event| event.leaves_call() && event.kind.is_timeout();
    pending.get(thread.index())?.filter(|event| event.kind == EventKind::External || is_timed(event))
}
