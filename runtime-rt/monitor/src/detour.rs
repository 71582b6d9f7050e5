//! Handles an event that `atomfix_proceed()` lets through despite a violation. The property stays in force, but does not see that event.
//!
//! If the event is the `begin` of `(begin end)*`, the property must not see the matching `end` either. So the thread's events go to a
//! private monitor, until that returns to its initial state or rejects an event.

use alloc::vec::Vec;

use monitors::machine::State;
use monitors::monitor::Monitor;

use crate::occurrence::Occurrence;
use crate::sys::Identity;

#[derive(Default)]
pub(crate) struct Detours(Vec<Detour>);

struct Detour {
    thread: Identity,
    /// The event that proceeded.
    first: Occurrence,
    state: State,
}

impl Detours {
    /// An event proceeds although it violates its property.
    pub(crate) fn begin(&mut self, thread: Identity, first: &Occurrence) {
        self.follow(Detour { thread, first: *first, state: first.property.machine.start() }, first);
    }

    /// Whether an event belongs to a detour of its thread, which then takes it.
    pub(crate) fn take(&mut self, thread: Identity, next: &Occurrence) -> bool {
        let is_meant = |Detour { thread: own, first, .. }: &Detour| {
            (*own, first.trigger.property, first.binding) == (thread, next.trigger.property, next.binding)
        };
        let Some(at) = self.0.iter().position(is_meant) else { return false };
        let detour = self.0.swap_remove(at);
        self.follow(detour, next)
    }

    /// Keeps a detour that accepts the event and is not over; returns whether it accepts it.
    fn follow(&mut self, detour: Detour, occurrence: &Occurrence) -> bool {
        let (machine, keep) = (&occurrence.property.machine, &occurrence.property.keep);
        let next = occurrence.trigger.event.and_then(|event| machine.step(&detour.state, event).ok());
        let Some(state) = next.filter(|state| keep.contains(&machine.verdict(state))) else { return false };
        if state != machine.start() {
            self.0.push(Detour { state, ..detour });
        }
        true
    }
}
