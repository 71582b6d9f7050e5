//! The enforcement loop: try the events on all monitors, wait while one objects, then commit.

use alloc::vec::Vec;
use core::ffi::CStr;

use monitors::binding::Binding;
use monitors::instances::Fault;
use monitors::specification::{Code, Mode, VALUES};

use crate::lock::Guard;
use crate::occurrence::Occurrence;
use crate::report::Report;
use crate::world::{Held, Trial, Wake, awaits_threads};
use crate::{host, stall, sys};

/// Returns when the events of one place have happened.
pub(crate) fn perform(guard: &mut Guard, occurrences: &[Occurrence], place: &'static CStr) {
    let (thread, mode) = (guard.thread, guard.world().specification.mode);
    let mut trial = guard.world().trial(occurrences);
    if mode == Mode::Enforce && (!trial.is_allowed() || awaits_threads(occurrences)) {
        let (identity, queue, occurrences) = (thread.identity(), guard.world().queue(occurrences), occurrences.into());
        trial = hold(guard, Held { identity, signal: &thread.signal, occurrences, queue, place, handled: None, woken: None });
    }
    let faults: Vec<_> = trial.0.iter().filter_map(|(index, change)| Some((&occurrences[*index], change.binding, change.fault?))).collect();
    if mode == Mode::Enforce && !trial.is_allowed() {
        proceed(guard, occurrences, &mut trial);
    }
    guard.world().commit(thread, occurrences, trial);
    for (occurrence, binding, fault) in faults {
        let report = Report::fault(occurrence, binding, fault, mode, place);
        // An enforced property is only violated when a handler asks for it.
        if mode == Mode::Report || fault != Fault::Violation {
            report.fail_schedule();
        }
        report.print();
        if let (Fault::Violation, Some(handler)) = (fault, occurrence.property.on_violation) {
            handle(guard, handler, occurrence, binding);
        }
    }
}

/// Hides the events that a handler lets proceed from the instances that they violate.
fn proceed(guard: &mut Guard, occurrences: &[Occurrence], trial: &mut Trial) {
    let (identity, mut violating) = (guard.thread.identity(), trial.violations().collect::<Vec<_>>());
    let instance = |index: usize, binding: Binding| (occurrences[index].trigger.property, binding);
    trial.0.retain(|(index, change)| {
        violating.iter().all(|&(first, binding)| *index < first || instance(*index, change.binding) != instance(first, binding))
    });
    violating.dedup_by_key(|(index, _)| *index);
    violating.iter().for_each(|&(index, _)| guard.world().detours.begin(identity, &occurrences[index]));
}

/// Waits until the events are allowed, or a handler lets them proceed.
fn hold(guard: &mut Guard, mut held: Held) -> Trial {
    let mut since = None;
    loop {
        let why = stall::wait(guard, &held, &mut since);
        let mut proceeds = false;
        if matches!(why, Wake::Deadlock | Wake::Timeout) {
            proceeds = deadlock(guard, &held, why);
            (held.handled, since) = (Some(guard.world().events), None);
        }
        let trial = guard.world().trial(&held.occurrences);
        if proceeds || (trial.is_allowed() && (why == Wake::Granted || !awaits_threads(&held.occurrences))) {
            return trial;
        }
    }
}

/// Runs a deadlock handler, and returns whether it lets the events proceed. Ends the process if no handler is left to try.
fn deadlock(guard: &mut Guard, held: &Held, why: Wake) -> bool {
    let world = guard.world();
    let handler = world.obstacles(&held.occurrences).into_iter().find_map(|(one, binding)| Some((one.property.on_deadlock?, one, binding)));
    if let Some((handler, occurrence, binding)) = handler.filter(|_| why == Wake::Timeout || held.handled != Some(world.events)) {
        return handle(guard, handler, &occurrence, binding);
    }
    let report = Report::deadlock(world, held, why);
    report.fail_schedule();
    report.print();
    sys::abort()
}

fn handle(guard: &mut Guard, handler: Code, occurrence: &Occurrence, instance: Binding) -> bool {
    let (mut parameters, event) = ([0; VALUES], occurrence.c_name());
    instance.iter().for_each(|(parameter, value)| parameters[parameter] = value);
    guard.outside(|| host::run(handler, parameters, &event))
}
