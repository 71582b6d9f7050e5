//! Each thread's causal past: the events that precede it in every equivalent interleaving. It prunes redundant weak-memory choices.
//!
//! If an access could have run before a location's last store, a search that tries both orders already covers the case where it does not
//! see that store. So older stores are offered only if the last one is in the thread's past. No execution is lost: take its interleaving
//! with the fewest accesses that run after a store without seeing it; that one needs only the offered choices. Overestimating the past only
//! costs extra executions.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use model::event::{Event, EventKind};
use model::ids::ThreadId;

use super::clock::Clock;

/// The address that stands for wake-ups, system calls, and whatever else has no object of its own.
const ELSEWHERE: u64 = 0;

#[derive(Clone, Debug, Default)]
pub(super) struct Past {
    threads: Vec<Clock>,
    /// By location.
    atomics: Vec<Object>,
    /// By address.
    others: BTreeMap<u64, Object>,
}

#[derive(Clone, Debug, Default)]
struct Object {
    /// The last write in time, and its past.
    writer: Option<ThreadId>,
    written: Clock,
    read: Clock,
}

/// What a step does to an object.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Use {
    Read,
    Write,
}

impl Object {
    #[inline]
    fn add(&mut self, thread: ThreadId, past: &mut Clock, how: Use) {
        *past.at(thread) += 1;
        past.join(&self.written);
        if how == Use::Write {
            past.join(&self.read);
            self.writer = Some(thread);
        }
        if how == Use::Write { &mut self.written } else { &mut self.read }.join(past);
    }
}

#[inline]
fn entry<T: Default>(all: &mut Vec<T>, index: usize) -> &mut T {
    if all.len() <= index {
        all.resize_with(index + 1, T::default);
    }
    &mut all[index]
}

impl Past {
    pub(super) fn clear(&mut self) {
        self.threads.clear();
        self.atomics.clear();
        self.others.clear();
    }

    /// Whether the thread could have come to its next step before the last write of a location.
    #[inline]
    pub(super) fn could_precede(&self, thread: ThreadId, location: usize) -> bool {
        let Some(Object { writer: Some(writer), written, .. }) = self.atomics.get(location) else { return false };
        self.threads.get(thread.index()).is_none_or(|past| past.get(*writer) < written.get(*writer))
    }

    #[inline]
    pub(super) fn atomic(&mut self, thread: ThreadId, location: usize, how: Use) {
        entry(&mut self.atomics, location).add(thread, entry(&mut self.threads, thread.index()), how);
    }

    #[inline]
    pub(super) fn other(&mut self, thread: ThreadId, address: u64, how: Use) {
        self.others.entry(address).or_default().add(thread, entry(&mut self.threads, thread.index()), how);
    }

    /// Any step but an atomic operation of the model.
    #[inline]
    pub(super) fn step(&mut self, thread: ThreadId, event: &Event) {
        use EventKind as K;
        let mut inherit = |from: ThreadId, to: ThreadId| {
            let from = entry(&mut self.threads, from.index()).clone();
            entry(&mut self.threads, to.index()).join(&from);
        };
        match event.kind {
            K::Start | K::Exit | K::Yield => return,
            K::Create { child } => return inherit(thread, child),
            K::Join { child } => return inherit(child, thread),
            K::Access { .. } | K::Lock | K::TryLock | K::Unlock => {}
            _ => self.other(thread, ELSEWHERE, Use::Write),
        }
        let how = if event.kind.access().is_some_and(|(rw, _)| !rw.writes()) { Use::Read } else { Use::Write };
        event.range.into_iter().chain(event.kind.beside()).for_each(|range| self.other(thread, range.address, how));
    }
}
