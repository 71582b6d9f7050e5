//! How memory and synchronization objects are divided into cells. Classes can be compared only under one layout.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use model::locking::Waits;

use crate::execution::{Action, Event, Execution};

/// A trace has the values of accesses up to this size.
const WORD: u64 = 8;

/// What is known about the values of some memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Values {
    /// Nothing accesses it.
    Unused,
    /// The trace has them.
    Known,
    /// Each write counts as a value of its own.
    Opaque,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Layout {
    /// By the start of each cell, which reaches to the next. No access covers a part of one.
    memory: BTreeMap<u64, Values>,
    /// The objects on which the order of operations matters: all but locks that are only taken and released.
    pub(super) objects: BTreeSet<u64>,
    /// The start and end of each block that is freed.
    blocks: BTreeMap<u64, u64>,
}

/// The part of an access's value that falls into a cell.
pub(super) fn slice(event: &Event, value: u64, cell: &Range<u64>) -> u64 {
    value >> (8 * (cell.start - event.bytes().start)) & u64::MAX >> (64 - 8 * (cell.end - cell.start))
}

impl Layout {
    /// Refines the layout until it fits an execution.
    pub(super) fn learn(&mut self, execution: &Execution) {
        for event in execution.events.iter().filter(|event| !event.bytes().is_empty()) {
            let (bytes, kind) = (event.bytes(), event.operation.kind);
            match event.action {
                Action::Access(_) if bytes.end - bytes.start <= WORD => self.raise(bytes, Values::Known),
                Action::Access(_) | Action::Create => self.raise(bytes, Values::Opaque),
                Action::Free => _ = self.blocks.entry(bytes.start).and_modify(|end| *end = bytes.end.max(*end)).or_insert(bytes.end),
                Action::Unlock | Action::Waiting | Action::Local => {}
                _ if kind.takes_mutex() == Some(Waits::Forever) => {}
                _ => _ = self.objects.insert(bytes.start),
            }
        }
        // Code without hooks may have written what a read finds, and synchronization reads its object without a recorded value.
        let (mut values, mut opaque) = (BTreeMap::new(), Vec::new());
        for (at, event) in execution.events.iter().enumerate().filter(|(_, event)| event.action != Action::Free) {
            for (cell, _) in self.cells(event.bytes()).filter(|(_, values)| *values == Values::Known) {
                let part = |value| slice(event, value, &cell);
                if !event.is_access() || event.reads() && values.get(&cell.start).is_some_and(|known| *known != part(event.operation.value))
                {
                    opaque.push(cell.start);
                } else if at < execution.performed {
                    values.insert(cell.start, part(if event.writes() { event.operation.operand } else { event.operation.value }));
                }
            }
        }
        self.memory.extend(opaque.into_iter().map(|start| (start, Values::Opaque)));
    }

    fn raise(&mut self, bytes: Range<u64>, to: Values) {
        for edge in [bytes.start, bytes.end] {
            let around = self.memory.range(..=edge).next_back().map_or(Values::Unused, |(_, values)| *values);
            self.memory.insert(edge, around);
        }
        self.memory.range_mut(bytes).for_each(|(_, values)| *values = to.max(*values));
    }

    /// The used cells that overlap some bytes.
    pub(super) fn cells(&self, bytes: Range<u64>) -> impl Iterator<Item = (Range<u64>, Values)> {
        let from = self.memory.range(..=bytes.start).next_back().map_or(bytes.start, |(start, _)| *start);
        let cells = self.memory.range(from..bytes.end).zip(self.memory.range(from..).skip(1));
        cells.map(|((&start, &values), (&end, _))| (start..end, values)).filter(|(_, values)| *values != Values::Unused)
    }

    /// The start of the freed block around an address.
    pub(super) fn block(&self, address: u64) -> Option<u64> {
        self.blocks.range(..=address).next_back().filter(|(_, end)| address < **end).map(|(start, _)| *start)
    }
}
