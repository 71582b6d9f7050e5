//! Infers a step's effect on waiting threads by comparing their pending events before and after it, since the step itself does not say.
//!
//! A condition signal, an arrival at a barrier or a futex wake may wake them. A step may also interrupt a wait, or satisfy one that was
//! about to be interrupted.

use alloc::vec::Vec;

use model::event::{Event, EventKind};
use model::ids::ThreadId;

use super::holds::wanted;
use crate::base::dependence::wakes;
use crate::base::threads::ThreadSet;

/// Who waits to be woken, and who is to see to an interruption first.
#[derive(Debug, Default)]
pub(super) struct Waits {
    /// Those who waited to be woken before the current step, when that may wake any.
    asleep: ThreadSet,
    /// Whether threads of the program may interrupt each other: before each step they look whether they were, at a word that no code of the program names.
    possible: bool,
    /// Those who were to before the current step.
    before: ThreadSet,
    /// Those who were not, and what they were about to do, if they may have to wait for that.
    waiting: Vec<(ThreadId, Event)>,
}

/// What a step has changed in that. No later step tells of it.
#[derive(Debug)]
pub(super) struct Changed {
    /// From whom it took the interruption, as what they wait for is there now.
    pub(super) freed: ThreadSet,
    /// Who sees to one now, instead of this: others may have come before that, by whom the thread is interrupted in the end.
    pub(super) given_up: Vec<(ThreadId, Event)>,
}

impl Waits {
    /// A step is about to be taken.
    pub(super) fn step(&mut self, event: &Event, pending: &[Option<Event>]) {
        if wakes(event) {
            use EventKind::{Interrupted, WaitSpurious, WaitTimeout, Waiting};
            self.asleep =
                threads_at(pending, |kind| matches!(kind, Waiting | WaitTimeout { .. } | WaitSpurious { .. } | Interrupted { .. }));
        }
        self.possible |= event.site.is_none() && event.kind.access().is_some();
        if self.possible {
            self.before = interrupted(pending);
            self.waiting.clear();
            self.waiting.extend(by_thread(pending).filter(|(_, event)| waits_in_competition(event) || event.kind.is_timeout()));
        }
    }

    /// It was taken: whom it has woken, if it is a step that may.
    pub(super) fn woken(&self, pending: &[Option<Event>]) -> ThreadSet {
        let returns = |kind| matches!(kind, EventKind::WaitReacquire | EventKind::BarrierLeave | EventKind::FutexReturn);
        self.asleep.intersection(&threads_at(pending, returns))
    }

    /// It was taken: what it has changed about interruptions, if anything.
    pub(super) fn changed(&mut self, pending: &[Option<Event>]) -> Option<Changed> {
        if !self.possible {
            return None;
        }
        let now = interrupted(pending);
        let freed = core::mem::take(&mut self.before).difference(&now);
        let given_up: Vec<_> = self.waiting.drain(..).filter(|&(thread, _)| now.contains(thread)).collect();
        (!freed.is_empty() || !given_up.is_empty()).then_some(Changed { freed, given_up })
    }
}

/// Whether it is about what others may take before.
pub(super) fn waits_in_competition(event: &Event) -> bool {
    wanted(event).is_some() || matches!(event.kind, EventKind::SemWait | EventKind::OnceEnter)
}

fn interrupted(pending: &[Option<Event>]) -> ThreadSet {
    threads_at(pending, |kind| matches!(kind, EventKind::Interrupted { .. }))
}

fn threads_at(pending: &[Option<Event>], is_meant: impl Fn(EventKind) -> bool) -> ThreadSet {
    by_thread(pending).filter(|(_, event)| is_meant(event.kind)).map(|(thread, _)| thread).collect()
}

fn by_thread(pending: &[Option<Event>]) -> impl Iterator<Item = (ThreadId, Event)> {
    (0..).map(ThreadId).zip(pending).filter_map(|(thread, event)| Some((thread, (*event)?)))
}
