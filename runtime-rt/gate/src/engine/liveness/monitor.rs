//! The state of the progress monitor, and the failures of executions that do not end.

use alloc::collections::BTreeMap;
use alloc::string::String;
use core::cell::{Cell, RefCell};

use explorer::interface::strategy::Step;
use model::event::{Event, EventKind};
use model::ids::{SiteKey, ThreadId};
use model::report::FailureKind;

use super::rounds::{Round, Rounds};
use super::wake_ups::{Suspected, Woken, late_wake_up};
use crate::engine::host::failure::Failed;
use crate::engine::record::recorder::Recorder;
use crate::engine::record::steps::{Recorded, Steps};
use crate::gate::ask::Nanoseconds;
use crate::gate::model::Model;

/// Once in so many steps it is asked whether an execution is to go on.
pub(crate) const REVIEW: u64 = 4096;

/// How spinning and hanging threads are noticed.
#[derive(Default)]
pub(crate) struct Monitor {
    /// The states seen so far: a return to one is a livelock.
    pub(crate) rounds: Rounds,
    /// What the step that is being taken overwrites in memory, if that is a word.
    pub(crate) overwritten: Cell<Option<u64>>,
    /// Whether the process was asked to end the execution while a hook was at work, which then does so at its next beginning.
    pub(crate) hangs: Cell<bool>,
    /// The nanoseconds by which a wake-up must be late to count as lost.
    pub(crate) patience: Cell<u64>,
    woken: RefCell<Option<Woken>>,
}

impl Monitor {
    /// An execution begins.
    pub(crate) fn begin(&self) {
        self.rounds.begin();
        self.hangs.set(false);
        self.woken.take();
    }

    /// The wake-up that the thread may have lost, whose timeout is the last recorded step.
    pub(crate) fn suspect(&self, model: &Model, recorder: &Recorder, thread: ThreadId) -> Option<Suspected> {
        late_wake_up(model, recorder, thread, Nanoseconds(self.patience.get()))
    }

    /// Tests that by waking the thread.
    pub(crate) fn wake(&self, model: &mut Model, recorder: &Recorder, thread: ThreadId, suspected: Suspected) {
        model.wakes_next = suspected.stale.is_none();
        let blocked = model.ids().filter(|&other| other != thread && !model.is_spinning(other) && model.due(other).is_none()).collect();
        self.woken.replace(Some(Woken { suspected, thread, condition: model.event(thread).range, steps: recorder.steps.len(), blocked }));
    }

    /// Whether such a test is under way.
    #[inline]
    pub(crate) fn has_woken(&self) -> bool {
        self.woken.borrow().is_some()
    }

    /// Before each step of it. The wake-up was lost if it lets another thread go on, and was not if its thread waits there again.
    #[cold]
    pub(crate) fn follow_woken(&self, model: &Model, recorder: &mut Recorder) -> Option<Failed> {
        let &Woken { thread, condition, blocked, .. } = self.woken.borrow().as_ref()?;
        if model.found_enabled().iter().any(|other| blocked.contains(other)) {
            return self.lost_wake_up(recorder);
        }
        let waits =
            |event: Event| matches!(event.kind, EventKind::WaitRelease { .. } | EventKind::WaitTimeout { .. } | EventKind::FutexWait);
        if model.pending[thread.index()].is_some_and(|event| waits(event) && event.range == condition) {
            self.woken.take();
        }
        None
    }

    /// The program has gone on after that wake-up, if there was one. The schedule of the failure ends at the timeout.
    pub(crate) fn lost_wake_up(&self, recorder: &mut Recorder) -> Option<Failed> {
        let Woken { suspected: Suspected { failed, stale }, thread, steps, .. } = self.woken.take()?;
        let repeats = |step: Step, read: Event| step.thread == thread && (step.event.site, step.event.range) == (read.site, read.range);
        if stale.is_some_and(|read| !recorder.steps.since(steps).any(|recorded| repeats(recorded.step, read))) {
            return None;
        }
        recorder.keep(steps);
        Some(failed)
    }
}

/// Threads go round.
pub(crate) fn livelock(recorder: &Recorder, &Round { first, took: threads, .. }: &Round) -> Failed {
    let first = usize::try_from(first.saturating_sub(recorder.dropped)).unwrap_or(0);
    // Wherever in the round it was found out: the same failure.
    let steps = || recorder.steps.since(first).map(|recorded| recorded.step);
    let place = |thread: ThreadId| steps().filter(|step| step.thread == thread).filter_map(|step| step.event.site).min();
    let at = |thread: ThreadId| place(thread).map_or_else(String::new, |site| alloc::format!(" at {site}"));
    let message = if threads.len() == 1 {
        "a thread retries forever, and no other thread can run"
    } else {
        "threads retry forever: each runs, but none makes progress"
    };
    let failed = Failed::new(FailureKind::Livelock, threads.first(), threads.first().and_then(place), message);
    Failed { details: threads.iter().map(|thread| alloc::format!("{thread} loops{}", at(thread)).into()).collect(), ..failed }
}

/// The place is where most steps were: the same failure, wherever the execution was cut.
pub(crate) fn step_limit(steps: &Steps, limit: u64) -> Failed {
    let mut places: BTreeMap<(SiteKey, ThreadId), u64> = BTreeMap::new();
    for Recorded { step: Step { thread, event }, .. } in steps.since(0) {
        if let Some(site) = event.site {
            *places.entry((site, thread)).or_default() += 1;
        }
    }
    let place = places.iter().max_by_key(|(_, steps)| **steps).map(|(place, _)| *place);
    let message = alloc::format!("the execution did not end within {limit} steps");
    Failed::new(FailureKind::StepLimit, place.map(|(_, thread)| thread), place.map(|(site, _)| site), &message)
}
