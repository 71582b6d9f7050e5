//! Encodes the maximal causal model of an execution as a formula. Each solution is a feasible schedule prefix made of its events.
//!
//! Integer variable `n` is the time of event `n`, and the prefix consists of the events before the time `end`. A *goal*, such as a race or
//! a read of a new value, puts its events at `end`. There they must be enabled, but may read other values than in the trace.

use model::locking::Waits;
use model::trace::mix;

use super::class::{Cell, Class, Read};
use super::formula::Formula::{AtMost, Is, Less};
use super::formula::{Formula, all, any};
use crate::execution::{Action, EventId, Section};

/// What a goal is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// A read of another value, or a pending event.
    Value,
    /// The same, where the value is a null pointer or the memory has been freed.
    BadPointer,
    /// A data race or a deadlock.
    Failure,
}

/// A way to end a prefix.
#[derive(Debug)]
pub(super) struct Goal {
    pub(super) purpose: Purpose,
    /// The history that it brings about; for a failure, a hash of its code.
    pub(super) key: u64,
    /// The events that follow the prefix.
    pub(super) events: Vec<EventId>,
    /// The option to take in the last of them.
    pub(super) pick: Option<u32>,
    pub(super) condition: Formula,
}

pub(super) struct Encoding<'a> {
    pub(super) class: &'a Class<'a>,
    /// Those of the program's own locks, pending acquisitions included.
    pub(super) sections: Vec<Section>,
    pub(super) end: usize,
    /// Acquisitions before this time need their lock. It lies after `end`, unless the goal is an attempt that may fail.
    locked: usize,
    pub(super) integers: usize,
    pub(super) model: Vec<Formula>,
    pub(super) goals: Vec<Goal>,
}

impl<'a> Encoding<'a> {
    pub(super) fn of(class: &'a Class<'a>) -> Self {
        let (execution, end) = (class.execution, class.nodes.len());
        let pending = (execution.performed..end).map(|at| (at, &execution.events[at])).filter_map(|(at, event)| match event.action {
            Action::Lock { shared } => Some(Section::new(event.thread(), event.bytes().start, shared, at)),
            _ => None,
        });
        let is_own = |section: &Section| !execution.events[section.acquire].operation.kind.is_injected();
        let sections = execution.sections().iter().copied().chain(pending).filter(is_own).collect();
        let mut encoding =
            Self { class, sections, end, locked: end + 1, integers: end + 2, model: vec![AtMost(end, end + 1)], goals: Vec::new() };
        for at in 0..end {
            encoding.order(at);
            encoding.reads(at);
        }
        encoding.locks();
        encoding
    }

    /// That an event comes right after the prefix.
    pub(super) fn is_next(&self, at: EventId) -> Formula {
        all([AtMost(at, self.end), AtMost(self.end, at)])
    }

    /// Whether a pending event waits for something that this class does not have.
    pub(super) fn is_never_enabled(&self, at: EventId) -> bool {
        let execution = self.class.execution;
        at >= execution.performed
            && matches!(execution.events[at].action, Action::Waiting | Action::Join)
            && execution.enablers(at).is_empty()
    }

    /// Whether an event may go ahead without its lock.
    pub(super) fn is_attempt(&self, at: EventId) -> bool {
        self.class.execution.events[at].operation.kind.takes_mutex().is_some_and(|waits| waits != Waits::Forever)
    }

    fn order(&mut self, at: EventId) {
        let (execution, end) = (self.class.execution, self.end);
        let event = &execution.events[at];
        self.model.extend(self.class.nodes[at].after.iter().map(|&before| Less(before, at)));
        // Nothing is known after a pending event, and nothing happens after the one that ended the process.
        if event.action != Action::Exit && execution.events[at + 1..].iter().all(|later| later.thread() != event.thread())
            || at >= execution.performed
        {
            self.model.push(AtMost(end, at));
        }
        if event.action == Action::ExitProcess {
            let others = (0..at).chain(execution.performed..end).filter(|&other| execution.events[other].thread() != event.thread());
            let stopped = others.filter(|&other| !self.class.precedes(other, at)).map(|other| any([Less(other, at), Less(end, other)]));
            self.model.push(any([AtMost(end, at), all(stopped)]));
        }
    }

    fn locks(&mut self) {
        for (n, first) in self.sections.iter().enumerate() {
            let is_ordered = |second: &Section| first.release.is_some_and(|release| self.class.precedes(release, second.acquire));
            for second in self.sections[n + 1..].iter().filter(|second| first.excludes(second) && !is_ordered(second)) {
                let absent = [first, second].map(|section| AtMost(self.locked, section.acquire));
                let apart = [(first, second), (second, first)].into_iter().filter_map(|(a, b)| Some(Less(a.release?, b.acquire)));
                self.model.push(any(absent.into_iter().chain(apart)));
            }
        }
    }

    /// Encodes what an event reads, with a goal for each other value.
    fn reads(&mut self, at: EventId) {
        if self.is_never_enabled(at) {
            return;
        }
        let (node, is_pending) = (&self.class.nodes[at], at >= self.class.execution.performed);
        if is_pending && node.reads.is_empty() {
            let condition = all([self.is_next(at), Less(self.end, self.locked)]);
            self.goals.push(Goal { purpose: Purpose::Value, key: node.begun, events: vec![at], pick: None, condition });
        }
        let mut kept = Vec::new();
        for (n, read) in node.reads.iter().enumerate().take(if is_pending { 1 } else { usize::MAX }) {
            let choices = self.choices(at, read);
            for (value, sees) in choices.iter().filter(|(value, _)| is_pending || *value != read.value) {
                let may_fail = n == 0 && (self.is_attempt(at) || read.cell == Cell::Woken(at) && *value == 0);
                let enabled = (!may_fail).then_some(Less(self.end, self.locked));
                let condition = all([self.is_next(at), sees.clone()].into_iter().chain(kept.clone()).chain(enabled));
                let pick = u32::try_from(*value).ok().filter(|_| matches!(read.cell, Cell::Pick(_)));
                self.goals.push(Goal {
                    purpose: self.purpose(at, read, *value),
                    key: mix(read.history, *value),
                    events: vec![at],
                    pick,
                    condition,
                });
            }
            kept.extend(choices.into_iter().find(|(value, _)| *value == read.value).map(|(_, sees)| sees));
        }
        if !kept.is_empty() {
            self.model.push(any([AtMost(self.end, at), all(kept)]));
        }
    }

    fn purpose(&self, at: EventId, read: &Read, value: u64) -> Purpose {
        match read.cell {
            Cell::Memory(_) if value == 0 && self.class.execution.events[at].bytes().count() == size_of::<usize>() => Purpose::BadPointer,
            Cell::Block(_) => Purpose::BadPointer,
            _ => Purpose::Value,
        }
    }

    /// The values that a read may see, each with the formula that says so.
    fn choices(&mut self, at: EventId, read: &Read) -> Vec<(u64, Formula)> {
        if let Cell::Pick(options) = read.cell {
            return (0..options).map(|option| (option.into(), all([]))).collect();
        }
        let sources = self.sources(at, read.cell);
        let mut values: Vec<u64> = sources.iter().map(|&(_, value)| value).collect();
        values.sort_unstable();
        values.dedup();
        if let [only] = values[..] {
            return vec![(only, all([]))];
        }
        // A write of the value comes at or after `since`, and no write of another. That is linear in the writes.
        let (seen, since) = (self.integers, self.integers + 1);
        self.integers += 2;
        let sees = |value: u64| Is(seen, values.partition_point(|&other| other < value));
        let supplied = sources.iter().map(|&(write, value)| match write {
            Some(write) => all([sees(value), AtMost(since, write), Less(write, at)]),
            None => all([sees(value), AtMost(since, 0)]),
        });
        let undisturbed = sources.iter().filter_map(|&(write, value)| Some(any([sees(value), Less(write?, since), Less(at, write?)])));
        self.model.push(any([Less(self.end, at), all(undisturbed.chain([any(supplied)]))]));
        values.iter().map(|&value| (value, sees(value))).collect()
    }

    /// The writes that neither must follow a read nor must be overwritten before it. `None` is the initial value.
    fn sources(&self, at: EventId, cell: Cell) -> Vec<(Option<EventId>, u64)> {
        let (class, content) = (self.class, &self.class.cells[&cell]);
        let (mut sources, mut certain) = (Vec::new(), Vec::new());
        for &(write, value) in content.writes.iter().rev().filter(|(write, _)| !class.precedes(at, *write)) {
            if !certain.iter().any(|&later| class.precedes(write, later)) {
                certain.extend(class.precedes(write, at).then_some(write));
                sources.push((Some(write), value));
            }
        }
        sources.extend(certain.is_empty().then_some((None, content.initial)));
        sources
    }
}
