//! The variables of a trace: one for each address at which an access begins.

use std::ops::Range;

use rustc_hash::FxHashSet;

use crate::execution::{Event, EventId, Execution};

/// An access to a block counts for so many of its variables.
const MOST_COVERED: usize = 64;

pub(super) struct Variables(Vec<u64>);

/// The accesses that the program's code performed.
pub(super) fn accesses(execution: &Execution) -> impl Iterator<Item = (EventId, &Event)> {
    execution.events[..execution.performed].iter().enumerate().filter(|(_, event)| event.is_access() && event.operation.site.is_some())
}

impl Variables {
    pub(super) fn of(execution: &Execution) -> Self {
        let mut starts = Vec::from_iter(accesses(execution).map(|(_, event)| event.bytes().start).collect::<FxHashSet<u64>>());
        starts.sort_unstable();
        Self(starts)
    }

    pub(super) fn count(&self) -> usize {
        self.0.len()
    }

    /// The numbers of those that an access touches.
    pub(super) fn touched(&self, event: &Event) -> Range<usize> {
        let bytes = event.bytes();
        let first = self.0.partition_point(|&start| start < bytes.start);
        first..first + self.0[first..].iter().take(MOST_COVERED).take_while(|&&start| start < bytes.end).count()
    }
}
