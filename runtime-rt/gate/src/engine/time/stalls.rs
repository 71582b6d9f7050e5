//! How long threads must be stalled for a schedule to happen on a real machine, where steps take no time and timers end on time.

use alloc::string::ToString;

use explorer::target::detail::{Remark, Timer};
use model::ids::ThreadId;

use crate::engine::host::control;
use crate::engine::runtime::instance::Engine;
use crate::gate::model::Model;

/// A thread is about to take the step with this number. Reports it if it ends a timer.
#[cold]
pub(crate) fn measure(engine: &Engine, model: &Model, thread: ThreadId, step: u64) {
    let (now, last_steps) = &mut *engine.search.real_time.borrow_mut();
    last_steps.resize(model.threads.len(), (0, 0));
    let due = |thread: ThreadId| model.span_of_timer(thread).map(|span| last_steps[thread.index()].0.saturating_add(span.0));
    if let Some((own, span)) = due(thread).zip(model.span_of_timer(thread)) {
        let first = model.found_enabled().iter().map(|other| due(other).unwrap_or(*now)).min().filter(|_| !model.has_poller());
        let stall = own.saturating_sub(first.unwrap_or(*now).max(*now));
        control::remark(&Remark::Timer(Timer { step, since: last_steps[thread.index()].1, span: span.0, stall }).to_string());
        *now = own.max(*now);
    }
    last_steps[thread.index()] = (*now, step);
}
