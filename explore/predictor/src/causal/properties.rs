//! Finds the data races and deadlocks that reordering an execution can reach without changing the value of any read. Also finds atomicity
//! violations, which decide which new executions to try first.

use std::collections::BTreeMap;

use model::trace::mix;

use super::encode::{Encoding, Goal, Purpose};
use super::formula::Formula::{AtMost, Less};
use super::formula::{Formula, all, any};
use crate::candidates::{Code, Scope, analyze};
use crate::execution::{Action, EventId, Section};

impl Encoding<'_> {
    fn context(&self, at: EventId) -> u64 {
        self.class.execution.events[at].operation.context.into()
    }

    /// Two conflicting accesses are both next.
    pub(super) fn races(&self) -> Vec<Goal> {
        let execution = self.class.execution;
        let accesses: Vec<EventId> = (0..execution.performed).filter(|&at| execution.events[at].is_access()).collect();
        let may_race = |&(first, second): &(EventId, EventId)| {
            let (a, b) = (&execution.events[first], &execution.events[second]);
            let overlaps = a.operation.range.zip(b.operation.range).is_some_and(|(a, b)| a.overlaps(b));
            overlaps && a.may_race_with(b) && !self.class.precedes(first, second) && execution.are_compatible(first, second)
        };
        let goal = |(first, second): (EventId, EventId)| Goal {
            purpose: Purpose::Failure,
            key: mix(self.context(first).min(self.context(second)), self.context(first).max(self.context(second))),
            events: vec![first, second],
            pick: None,
            condition: all([self.is_next(first), self.is_next(second)]),
        };
        let pairs = accesses.iter().enumerate().flat_map(|(n, &second)| accesses[..n].iter().map(move |&first| (first, second)));
        pairs.filter(may_race).map(goal).collect()
    }

    /// Every thread has ended or is blocked, and one of them at a lock that it got in the trace.
    pub(super) fn deadlocks(&self) -> Vec<Goal> {
        let execution = self.class.execution;
        let blocked: Vec<(EventId, Formula)> = (0..self.end).filter_map(|at| Some((at, self.is_blocked(at)?))).collect();
        let blocks_within = |section: &Section| {
            let is_within = |at: EventId| execution.events[at].thread() == section.thread && at > section.acquire;
            section.release.is_none_or(|release| blocked.iter().any(|&(at, _)| is_within(at) && at < release))
        };
        let stuck: Vec<&Section> = self.sections.iter().filter(|section| blocks_within(section)).collect();
        let is_stopped = |(thread, own): (usize, &Vec<EventId>)| {
            let ended = own.iter().filter(|&&at| execution.events[at].action == Action::Exit).map(|&exit| Less(exit, self.end));
            any(blocked.iter().filter(|(at, _)| execution.events[*at].thread() == thread).map(|(_, formula)| formula.clone()).chain(ended))
        };
        let stopped = all(execution.threads.iter().enumerate().map(is_stopped));
        let mut by_code = BTreeMap::<u64, Vec<Formula>>::new();
        for section in self.sections.iter().filter(|one| one.acquire < execution.performed && stuck.iter().any(|other| one.excludes(other)))
        {
            let waits = all([self.has_reached(section.acquire), any(self.holders(section))]);
            by_code.entry(self.context(section.acquire)).or_default().push(waits);
        }
        let goal = |(key, waits)| Goal {
            purpose: Purpose::Failure,
            key,
            events: Vec::new(),
            pick: None,
            condition: all([Formula::Any(waits), stopped.clone()]),
        };
        by_code.into_iter().map(goal).collect()
    }

    /// That the prefix leaves a thread right before an event.
    fn has_reached(&self, at: EventId) -> Formula {
        let events = &self.class.execution.events;
        let previous = self.class.nodes[at].after.iter().filter(|&&before| events[before].thread() == events[at].thread());
        all(previous.map(|&before| Less(before, self.end)).chain([Less(self.end, at)]))
    }

    /// For each section that excludes this one, that the prefix leaves it open.
    fn holders(&self, section: &Section) -> impl Iterator<Item = Formula> {
        let is_open =
            |other: &Section| all([Less(other.acquire, self.end)].into_iter().chain(other.release.map(|at| AtMost(self.end, at))));
        self.sections.iter().filter(|other| other.excludes(section) && !self.is_attempt(section.acquire)).map(is_open)
    }

    /// That a thread stands before an event that is not enabled; `None` if it always is.
    fn is_blocked(&self, at: EventId) -> Option<Formula> {
        let (execution, node) = (self.class.execution, &self.class.nodes[at]);
        let event = &execution.events[at];
        let mut awaited = node.after.clone();
        let is_wait = !event.operation.timed && (matches!(event.operation.kind.word(), "sem-wait" | "once-enter" | "external"));
        if let Some(read) = node.reads.first().filter(|_| is_wait) {
            awaited.extend(self.class.cells[&read.cell].writes.iter().map(|&(write, _)| write).rfind(|&write| write < at));
        }
        awaited.retain(|&other| execution.events[other].thread() != event.thread());
        let mut causes: Vec<Formula> = awaited.into_iter().map(|other| AtMost(self.end, other)).collect();
        causes.extend(self.sections.iter().filter(|section| section.acquire == at).flat_map(|section| self.holders(section)));
        causes.extend((self.is_never_enabled(at) || is_wait && at >= execution.performed).then(|| all([])));
        (!causes.is_empty()).then(|| all([self.has_reached(at), any(causes)]))
    }

    /// For each candidate of the eleven patterns, that the prefix and the event after it have its accesses in order.
    pub(super) fn atomicity_violations(&self, code: &Code) -> Vec<Formula> {
        let in_order = |events: &[EventId]| {
            all(events.array_windows().map(|&[first, second]| Less(first, second)).chain(events.last().map(|&last| AtMost(last, self.end))))
        };
        analyze(self.class.execution, code, Scope::AtomicSets).candidates.iter().map(|candidate| in_order(&candidate.events)).collect()
    }
}
