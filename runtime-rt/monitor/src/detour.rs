//! What follows `atomfix_proceed()`: the property stays in force, and does not see the event that proceeded.
//!
//! If that event starts a round of the formula, as `begin` does in `(begin end)*`, the property must not see the `end` either. So the
//! thread follows a monitor of its own, until that is in its first state again or rejects an event.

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
