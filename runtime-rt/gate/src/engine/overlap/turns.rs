//! Leaves the strategy a choice only between the two overlapped calls.
//!
//! Everywhere else a thread runs until it waits or yields, and time passes only when all threads wait. So every execution reaches the
//! pair in the same state, and a difference from the serial orders comes from the overlap alone.

use explorer::threads::ThreadSet;
use model::event::EventKind;
use model::ids::ThreadId;

use super::pair;
use crate::engine::record::recorder::{Recorder, ends_timer};
use crate::gate::ask::Nanoseconds;
use crate::gate::model::Model;

/// The threads that may take the next step, and its time.
#[cold]
pub(crate) fn allowed(model: &mut Model, recorder: &Recorder, current: Option<ThreadId>) -> (ThreadSet, Nanoseconds) {
    let kind = |model: &Model, thread: ThreadId| model.pending[thread.index()].map(|event| event.kind);
    let mut ready = *model.found_enabled();
    model.found_enabled().iter().filter(|&thread| kind(model, thread).is_some_and(ends_timer)).for_each(|thread| ready.remove(thread));
    let (ready, time) = if ready.is_empty() { model.timely_enabled() } else { (ready, model.now()) };
    // A replay stops a thread at the access after its last step, where the recorded run went on without a step.
    let mut unfinished = ready;
    ready.iter().filter(|&thread| recorder.is_done_with(thread)).for_each(|thread| unfinished.remove(thread));
    let ready = if unfinished.is_empty() { ready } else { unfinished };
    let goes_on = |thread: &ThreadId| ready.contains(*thread) && kind(model, *thread) != Some(EventKind::Yield);
    if let Some([one, other]) = pair::overlapping().filter(|both| both.iter().any(goes_on)) {
        return (ready.intersection(&ThreadSet::one(one).union(&ThreadSet::one(other))), time);
    }
    let next = current.filter(goes_on).or_else(|| ready.iter().find(|&thread| Some(thread) > current)).or_else(|| ready.first());
    (next.map_or(ready, ThreadSet::one), time)
}
