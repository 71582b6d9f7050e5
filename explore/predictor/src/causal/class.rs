//! Models an execution as reads and writes of abstract variables (*cells*), with a hash of each thread's history.
//!
//! Condition variables, semaphores, barriers and locks used with try-lock are cells too: each operation reads a hash of the earlier ones
//! and writes a new hash. Reordering them thus changes a value that is read, so the search explores their orders, lost wake-ups included.

use std::collections::BTreeMap;

use model::trace::mix;

use super::layout::{Layout, Values, slice};
use crate::execution::{Action, Event, EventId, Execution};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cell {
    Memory(u64),
    /// The state of a synchronization object.
    Object(u64),
    /// Who freed a block last.
    Block(u64),
    /// Whether the timed wait that ends with this event has been woken.
    Woken(EventId),
    /// What system calls change.
    Outside,
    /// The numbering of threads.
    Threads,
    /// A free choice among so many options.
    Pick(u32),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Read {
    pub(super) cell: Cell,
    pub(super) value: u64,
    /// The history of its thread before it. The history after it is `mix` of this and the value.
    pub(super) history: u64,
}

#[derive(Debug, Default)]
pub(super) struct Node {
    /// The history of its thread once it has begun.
    pub(super) begun: u64,
    /// The same after its reads.
    pub(super) history: u64,
    pub(super) reads: Vec<Read>,
    /// The events that must come right before it.
    pub(super) after: Vec<EventId>,
    /// For each thread, a bound on the events that must come before it or are it.
    clock: Vec<EventId>,
}

#[derive(Debug, Default)]
pub(super) struct Content {
    pub(super) initial: u64,
    pub(super) writes: Vec<(EventId, u64)>,
}

#[derive(Debug)]
pub(super) struct Class<'a> {
    pub(super) execution: &'a Execution,
    /// One for each event.
    pub(super) nodes: Vec<Node>,
    pub(super) cells: BTreeMap<Cell, Content>,
}

/// Whether the event is a wake-up or a time-out, depending on what other threads did.
fn ends_timed_wait(event: &Event) -> bool {
    let ends_wait = matches!(event.operation.kind.word(), "wait-return" | "futex-return" | "wait-timeout" | "wait-spurious");
    ends_wait && event.operation.timed && event.operation.range.is_some()
}

impl<'a> Class<'a> {
    pub(super) fn of(execution: &'a Execution, layout: &Layout) -> Self {
        let mut class = Self { execution, nodes: Vec::new(), cells: BTreeMap::new() };
        let mut last = vec![None; execution.threads.len()];
        let injected = execution.sections().iter().filter(|section| execution.events[section.acquire].operation.kind.is_injected());
        let releases: Vec<_> = injected.map(|section| (section.release, section.lock)).collect();
        for (at, event) in execution.events.iter().enumerate() {
            class.begin(at, last[event.thread()].replace(at));
            class.synchronize(at, layout);
            class.access(at, layout);
            releases.iter().filter(|(release, _)| *release == Some(at)).for_each(|&(_, lock)| class.update(at, Cell::Object(lock)));
        }
        class
    }

    /// Whether one event comes before another in every schedule, or is it.
    pub(super) fn precedes(&self, first: EventId, second: EventId) -> bool {
        first < self.nodes[second].clock[self.execution.events[first].thread()]
    }

    fn begin(&mut self, at: EventId, previous: Option<EventId>) {
        let (event, enablers) = (&self.execution.events[at], self.execution.enablers(at));
        let is_forced = !ends_timed_wait(event) && event.action != Action::BarrierArrive;
        let after: Vec<EventId> = previous.into_iter().chain(enablers.iter().copied().filter(|_| is_forced)).collect();
        let bound = |thread: usize| after.iter().map(|&before| self.nodes[before].clock[thread]).max().unwrap_or(0);
        let mut clock: Vec<EventId> = (0..self.execution.threads.len()).map(bound).collect();
        clock[event.thread()] = at + 1;
        // A thread gets an argument from its creator, and a result from the thread that it joins.
        let begun = after.iter().map(|&before| self.nodes[before].history).fold(event.thread() as u64, mix);
        self.nodes.push(Node { begun, history: begun, reads: Vec::new(), after, clock });
    }

    /// What decides whether and how an operation happens is its first read.
    fn synchronize(&mut self, at: EventId, layout: &Layout) {
        let event = &self.execution.events[at];
        if ends_timed_wait(event) {
            self.execution.enablers(at).iter().for_each(|&waker| self.write(waker, Cell::Woken(at), 1));
            self.read(at, Cell::Woken(at));
        }
        let mutex = (event.action == Action::Wait).then_some(event.operation.operand);
        match event.action {
            Action::Create => self.update(at, Cell::Threads),
            Action::ExitProcess => self.read(at, Cell::Outside),
            Action::Other if event.bytes().is_empty() => self.update(at, Cell::Outside),
            Action::Access(_) => layout.objects.range(event.bytes()).for_each(|&object| self.read(at, Cell::Object(object))),
            Action::Free | Action::Waiting | Action::Local => {}
            _ => {
                let objects = [event.bytes().start].into_iter().chain(mutex).filter(|object| layout.objects.contains(object));
                objects.for_each(|object| self.update(at, Cell::Object(object)));
            }
        }
    }

    fn access(&mut self, at: EventId, layout: &Layout) {
        let event = &self.execution.events[at];
        match layout.block(event.bytes().start) {
            Some(block) if event.action == Action::Free => return self.update(at, Cell::Block(block)),
            Some(block) => self.read(at, Cell::Block(block)),
            None => {}
        }
        for (bytes, values) in layout.cells(event.bytes()) {
            let initial = if values == Values::Known { slice(event, event.operation.value, &bytes) } else { 0 };
            self.cells.entry(Cell::Memory(bytes.start)).or_insert(Content { initial, writes: Vec::new() });
            if event.reads() || !(event.is_access() || event.action == Action::Create) {
                self.read(at, Cell::Memory(bytes.start));
            }
        }
        for (bytes, values) in layout.cells(event.bytes()).filter(|_| event.writes() || event.action == Action::Create) {
            let value = if values == Values::Known { slice(event, event.operation.operand, &bytes) } else { self.nodes[at].history };
            self.write(at, Cell::Memory(bytes.start), value);
        }
    }

    fn observe(&mut self, at: EventId, cell: Cell, value: u64) {
        let node = &mut self.nodes[at];
        node.reads.push(Read { cell, value, history: node.history });
        node.history = mix(node.history, value);
    }

    fn read(&mut self, at: EventId, cell: Cell) {
        let content = self.cells.entry(cell).or_default();
        let value = content.writes.iter().rfind(|write| write.0 != at).map_or(content.initial, |&(_, value)| value);
        self.observe(at, cell, value);
    }

    fn write(&mut self, at: EventId, cell: Cell, value: u64) {
        if at < self.execution.performed {
            let writes = &mut self.cells.entry(cell).or_default().writes;
            writes.pop_if(|write| write.0 == at);
            writes.push((at, value));
        }
    }

    fn update(&mut self, at: EventId, cell: Cell) {
        self.read(at, cell);
        if let Some(&(option, options)) = self.execution.picks.get(&at) {
            self.observe(at, Cell::Pick(options), option.into());
        }
        self.write(at, cell, self.nodes[at].history);
    }
}
