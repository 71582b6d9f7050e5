//! Violations and deadlocks: a message on standard error, or under `atomfix check` a failure of the schedule.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ffi::CStr;

use monitors::binding::Binding;
use monitors::instances::Fault;
use monitors::specification::{Mode, Threads};

use crate::occurrence::Occurrence;
use crate::world::{Held, Wake, World};
use crate::{host, sys};

/// A finding. Its message has no addresses, so that `check` counts it once.
pub(crate) struct Report {
    is_deadlock: bool,
    location: String,
    message: String,
    details: Vec<String>,
}

impl Report {
    pub(crate) fn fault(occurrence: &Occurrence, binding: Binding, fault: Fault, mode: Mode, place: &CStr) -> Self {
        let (event, property) = (occurrence.name(), &occurrence.property.name);
        let message = match fault {
            Fault::Violation => format!("event `{event}` violates property {property}"),
            Fault::Overflow(overflow) => format!("at event `{event}`, the monitor of property {property} {overflow}"),
        };
        let then = if (fault, mode) == (Fault::Violation, Mode::Enforce) { "stays in force" } else { "is no longer monitored" };
        let details = [format!("{} {then} ({})", instance(occurrence, binding), occurrence.trigger.declared)].into();
        Self { is_deadlock: false, location: place.to_string_lossy().into(), message, details }
    }

    /// Names what holds the calling thread, and all others.
    pub(crate) fn deadlock(world: &mut World, own: &Held, why: Wake) -> Self {
        let mut details = Vec::new();
        for held in [own].into_iter().chain(&world.held.clone()) {
            let is_allowed = world.trial(&held.occurrences).is_allowed();
            details.extend(world.obstacles(&held.occurrences).first().map(|(occurrence, binding)| {
                let until = occurrence.trigger.blocked.as_ref().filter(|_| is_allowed).map(|threads| until(occurrence, threads));
                let (event, place, holder) = (occurrence.name(), held.place.to_string_lossy(), instance(occurrence, *binding));
                format!("`{event}` at {place} is held by {holder}{} ({})", until.unwrap_or_default(), occurrence.trigger.declared)
            }));
        }
        let first = world.obstacles(&own.occurrences).first().map_or(own.occurrences[0], |(occurrence, _)| *occurrence);
        let cause = if why == Wake::Timeout { "for longer than its timeout" } else { "and no thread can run" };
        let message = format!("property {} holds event `{}` {cause}", first.property.name, first.name());
        Self { is_deadlock: true, location: own.place.to_string_lossy().into(), message, details }
    }

    pub(crate) fn print(&self) {
        let kind = if self.is_deadlock { "deadlock: " } else { "" };
        sys::print(&format!("atomfix: {}: {kind}{}\n  {}\n", self.location, self.message, self.details.join("\n  ")));
    }

    /// Returns only if the program is not being explored.
    pub(crate) fn fail_schedule(&self) {
        if let Some(gate) = host::gate() {
            let text = format!("{}\n{}\n{}\0", self.location, self.message, self.details.join("\n"));
            (gate.fail)(self.is_deadlock, text.as_ptr().cast());
        }
    }
}

fn instance(Occurrence { property, .. }: &Occurrence, binding: Binding) -> String {
    let values: Vec<String> = binding.iter().map(|(parameter, value)| format!("{}={value:#x}", property.parameters[parameter])).collect();
    if values.is_empty() { property.name.clone() } else { format!("{}({})", property.name, values.join(", ")) }
}

fn until(occurrence: &Occurrence, threads: &Threads) -> String {
    match threads {
        Threads::Named(name) => format!(" until the thread \"{name}\" is blocked"),
        Threads::Performer(event) => format!(" until the thread of `{}` is blocked", occurrence.property.events[event.0]),
        Threads::Others => " until all other threads are blocked".into(),
    }
}
