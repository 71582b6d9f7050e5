//! The latest occurrence of each kind of access, or pair of accesses, to some memory.

use std::num::NonZeroU64;

use model::trace::mix;

use crate::execution::{EventId, Execution};

/// Older witnesses are forgotten, which bounds the work for one access.
const MOST_KEPT: usize = 64;

/// Two accesses within a unit of work, or one access twice.
#[derive(Clone, Copy, Debug)]
pub(super) struct Witness {
    pub(super) first: EventId,
    pub(super) second: EventId,
}

/// A witness, with what decides whether another has to look at it.
#[derive(Clone, Copy)]
struct Entry {
    witness: Witness,
    thread: usize,
    /// A hash of its thread, code and lockset.
    kind: u64,
    /// The outermost lock that it holds exclusively throughout.
    guard: Option<NonZeroU64>,
}

/// Oldest first.
#[derive(Clone, Default)]
pub(super) struct Witnesses(Vec<Entry>);

impl Witnesses {
    /// Adds one. `meet` gets those of other threads since the last of its kind; the older ones have met that, which was nearer.
    pub(super) fn add(&mut self, execution: &Execution, witness: Witness, mut meet: impl FnMut(Witness)) {
        let [first, second] = [witness.first, witness.second].map(|at| execution.events[at].operation);
        let code = [first.thread.0, first.context, second.context, second.kind.number().into(), u32::from(witness.first == witness.second)];
        let held = || execution.held(witness.second).filter(|section| section.acquire < witness.first);
        let kind = code.into_iter().map(u64::from).chain(held().map(|section| section.lock)).fold(0, mix);
        let guard = held().filter(|section| !section.shared).last().and_then(|section| NonZeroU64::new(section.lock));
        let new = Entry { witness, thread: first.thread.index(), kind, guard };
        let last = self.0.iter().rposition(|known| known.kind == kind);
        let may_interleave = |known: &&Entry| known.thread != new.thread && (guard.is_none() || known.guard != guard);
        self.0[last.unwrap_or(0)..].iter().filter(may_interleave).for_each(|known| meet(known.witness));
        if last.is_some() || self.0.len() == MOST_KEPT {
            self.0.remove(last.unwrap_or(0));
        }
        self.0.push(new);
    }
}
