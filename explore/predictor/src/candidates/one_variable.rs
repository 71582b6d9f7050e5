//! The five patterns on one variable, and data races.
//!
//! The witnesses are the sets R, W, WW and AA of Sorrentino, Farzan and Madhusudan, "PENELOPE: Weaving Threads to Expose Atomicity
//! Violations", section 4.1.

use super::collect::{Collector, Scope, cut_point};
use super::pattern::Pattern;
use super::variables::{Variables, accesses};
use super::witnesses::{Witness, Witnesses};
use crate::execution::{Action, EventId};

/// What one thread did last to a variable.
#[derive(Clone, Copy)]
struct Last {
    thread: usize,
    access: EventId,
    write: Option<EventId>,
    /// The access before `access`, if both read. In `if (n > 0) n--`, it is the check that the write depends on.
    check: Option<EventId>,
}

#[derive(Clone, Default)]
struct Variable {
    witnesses: Witnesses,
    last: Vec<Last>,
}

pub(super) fn search(collector: &mut Collector<'_>, variables: &Variables) {
    let execution = collector.execution;
    let mut all = vec![Variable::default(); variables.count()];
    for (at, event) in accesses(execution) {
        for variable in &mut all[variables.touched(event)] {
            let last = variable.last.iter().position(|last| last.thread == event.thread()).map(|own| variable.last.swap_remove(own));
            let (access, write) = (last.map(|last| last.access), last.and_then(|last| last.write));
            let (written, check) = if event.writes() { (Some(at), None) } else { (write, access.filter(|_| access != write)) };
            variable.last.push(Last { thread: event.thread(), access: at, write: written, check });
            let checked = last.and_then(|last| last.check).filter(|_| event.writes() && collector.scope == Scope::All);
            for first in [Some(at), access, write.filter(|_| event.writes() && write != access), checked].into_iter().flatten() {
                let new = Witness { first, second: at };
                if first == at || (collector.scope != Scope::Races && collector.is_unit(new)) {
                    variable.witnesses.add(execution, new, |old| meet(collector, new, old));
                }
            }
            if event.action == Action::Free {
                *variable = Variable::default();
            }
        }
    }
}

fn meet(collector: &mut Collector<'_>, new: Witness, old: Witness) {
    match (new.first == new.second, old.first == old.second) {
        (true, true) if matches!(collector.scope, Scope::Races | Scope::All) => race(collector, old.first, new.first),
        (true, false) => interleave(collector, old, new),
        (false, true) => interleave(collector, new, old),
        _ => {}
    }
}

fn interleave(collector: &mut Collector<'_>, window: Witness, remote: Witness) {
    let (execution, events) = (collector.execution, [window.first, remote.first, window.second]);
    let site = |at: EventId| execution.events[at].operation.site;
    let pattern = match events.map(|at| execution.events[at].writes()) {
        [false, true, true] => Pattern::StaleRead,
        [false, true, false] => Pattern::UnrepeatableRead,
        [true, false, true] => Pattern::DirtyRead,
        [true, true, false] => Pattern::Overwritten,
        [true, true, true] => Pattern::LostWrite,
        [false, false, true] if collector.scope == Scope::All && site(window.first) == site(remote.first) => Pattern::RepeatedCheck,
        _ => return,
    };
    collector.offer(pattern, &events, || cut_point(execution, window, remote));
}

fn race(collector: &mut Collector<'_>, earlier: EventId, later: EventId) {
    let execution = collector.execution;
    if execution.events[earlier].may_race_with(&execution.events[later]) {
        let is_feasible = || !execution.precedes(earlier, later) && execution.are_compatible(earlier, later);
        collector.offer(Pattern::Race, &[later, earlier], || is_feasible().then_some(later));
    }
}
