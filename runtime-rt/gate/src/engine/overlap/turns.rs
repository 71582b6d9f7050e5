//! Restricts the strategy's scheduling choices to the two overlapped calls.
//!
//! Everywhere else a thread runs until it waits or yields, and time passes only when all threads wait. So every execution reaches the
//! pair in the same state, and a difference from the serial orders comes from the overlap alone.

use explorer::threads::ThreadSet;
use model::event::EventKind;
use model::ids::ThreadId;

use super::{pair, workers};
use crate::engine::record::recorder::{Recorder, ends_timer};
use crate::gate::ask::Nanoseconds;
use crate::gate::model::Model;

/// The threads that may take the next step, and its time.
#[cold]
pub(crate) fn allowed(model: &mut Model, recorder: &Recorder, current: Option<ThreadId>) -> (ThreadSet, Nanoseconds) {
    let kind = |model: &Model, thread: ThreadId| model.pending[thread.index()].map(|event| event.kind);
    let mut ready = *model.found_enabled();
    model.found_enabled().iter().filter(|&thread| kind(model, thread).is_some_and(ends_timer)).for_each(|thread| ready.remove(thread));
    if let Some(allowed) = workers::preferred().and_then(|pair| beside_worker(model, unfinished(recorder, ready), current, pair)) {
        return allowed;
    }
    let (ready, time) = if ready.is_empty() { model.timely_enabled() } else { (ready, model.now()) };
    let ready = Some(unfinished(recorder, ready)).filter(|left| !left.is_empty()).unwrap_or(ready);
    if let Some([one, other]) = pair::overlapping().filter(|both| both.iter().any(|&own| goes_on(model, ready, own))) {
        return (ready.intersection(&ThreadSet::one(one).union(&ThreadSet::one(other))), time);
    }
    (in_turn(model, ready, current), time)
}

/// The same for a call beside a worker's turn. `None` if only the test can go on.
fn beside_worker(
    model: &Model,
    ready: ThreadSet,
    current: Option<ThreadId>,
    (preferred, second): (ThreadSet, ThreadId),
) -> Option<(ThreadSet, Nanoseconds)> {
    if preferred.iter().any(|own| goes_on(model, ready, own)) {
        return Some((ready.intersection(&preferred), model.now()));
    }
    let test = ThreadSet::one(workers::TEST);
    if !ready.difference(&test).is_empty() {
        return Some((in_turn(model, ready.difference(&test), current), model.now()));
    }
    // Time passes for a call that sleeps or polls, although the test could go on.
    model.due(second)?;
    let timers = model.found_enabled().difference(&test).iter().filter_map(|thread| Some((model.due(thread)?, thread)));
    timers.min().map(|(due, thread)| (ThreadSet::one(thread), due.max(model.now())))
}

/// A replay stops a thread at the access after its last step, where the recorded run went on without a step.
pub(crate) fn unfinished(recorder: &Recorder, ready: ThreadSet) -> ThreadSet {
    ready.iter().filter(|&thread| !recorder.is_done_with(thread)).collect()
}

/// The one thread that runs where there is no choice.
pub(crate) fn in_turn(model: &Model, ready: ThreadSet, current: Option<ThreadId>) -> ThreadSet {
    let next = current.filter(|&own| goes_on(model, ready, own)).or_else(|| ready.iter().find(|&thread| Some(thread) > current));
    next.or_else(|| ready.first()).map_or(ready, ThreadSet::one)
}

fn goes_on(model: &Model, ready: ThreadSet, thread: ThreadId) -> bool {
    ready.contains(thread) && model.pending[thread.index()].is_none_or(|event| event.kind != EventKind::Yield)
}
