//! The memory model (`explorer::memory`) in the gate: a thread announces an atomic access, and its step performs it.
//!
//! The program's memory holds the latest store to each location. An access that is to read an older value is redirected to a scratch copy.
//! No history is kept while only one thread is left, since all stores happen before its accesses.

use alloc::vec::Vec;
use core::cell::Cell;

use explorer::interface::strategy::Pick;
use explorer::memory::{Atomic, Choices, Link, Memory, Missed};
use model::event::{Event, EventKind};
use model::ids::{SiteKey, ThreadId};
use model::memory::Author;

use super::compare::word;
use super::model::Model;
use super::thread::entry;
use super::timely::Pace;

/// The atomic operations of one execution.
#[derive(Clone, Default)]
pub(crate) struct Atomics {
    /// Whether orders are followed: for the C11 model, or for data races.
    pub(crate) is_on: bool,
    pub(crate) choices: Choices,
    pub(crate) memory: Memory,
    /// By `ThreadId`: the access that its hook is in the middle of.
    announced: Vec<Option<Announced>>,
    /// By `ThreadId`: who last called the interface of `std::atomic`.
    callers: Vec<Option<(Author, SiteKey)>>,
    cell: Cell<u64>,
    /// What the last step was to the model.
    pub(crate) last: Last,
}

/// An access that a thread is about to ask for.
#[derive(Clone, Copy)]
pub(crate) struct Announced {
    pub(crate) atomic: Atomic,
    /// The site of its instruction, which its step has.
    pub(crate) instruction: SiteKey,
    /// Set by its step.
    pub(crate) missed: Option<Missed>,
}

/// What a step was to the model.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Last {
    /// Nothing: its thread was the last one.
    #[default]
    Unseen,
    Atomic,
    Other,
}

impl Atomics {
    /// An execution begins.
    pub(super) fn begin(&mut self) {
        self.announced.clear();
        self.callers.clear();
    }

    /// Replaces a thread's announcement. A signal's handler may come between one and its step, and puts it back.
    #[inline]
    pub(crate) fn announce(&mut self, thread: ThreadId, announced: Option<Announced>) -> Option<Announced> {
        core::mem::replace(entry(&mut self.announced, thread), announced)
    }

    #[inline]
    pub(crate) fn caller(&mut self, thread: ThreadId) -> &mut Option<(Author, SiteKey)> {
        entry(&mut self.callers, thread)
    }

    /// The address of the copy on which an access works that has missed a store.
    pub(crate) fn copy(&self) -> u64 {
        self.cell.as_ptr().expose_provenance() as u64
    }
}

impl Model {
    /// Whether the memory model is to be told what threads do now.
    #[inline]
    pub(crate) fn follows_orders(&self) -> bool {
        self.atomics.is_on && !self.is_last()
    }

    /// A thread acquires or releases an object without a step.
    #[inline]
    pub(crate) fn link(&mut self, thread: ThreadId, link: Link) {
        if self.follows_orders() {
            self.atomics.memory.link(thread, link);
        }
    }

    /// Performs a step in the memory model, before it is performed otherwise.
    #[inline(never)]
    pub(super) fn perform_in_memory(&mut self, thread: ThreadId, event: &Event, pick: &mut dyn FnMut(&Pick<'_>) -> u32) {
        let (is_last, atomics) = (self.is_last(), &mut self.atomics);
        if is_last && !matches!(event.kind, EventKind::Create { .. }) {
            atomics.last = Last::Unseen;
            return;
        }
        if is_last {
            atomics.memory.begin(atomics.choices);
        }
        atomics.memory.tell(atomics.cell.get());
        let is_this = |announced: &&mut Announced| event.site == Some(announced.instruction) && event.range == Some(announced.atomic.range);
        if let Some(announced) = entry(&mut atomics.announced, thread).as_mut().filter(is_this) {
            // Where that cannot be read, the instruction is to fault.
            let latest = word(announced.atomic.range);
            let mut pick = |options| if latest.is_some() { pick(&Pick::Value { options }) } else { 0 };
            announced.missed = atomics.memory.perform(thread, &announced.atomic, latest.unwrap_or(0), &mut pick);
            announced.missed.iter().for_each(|missed| atomics.cell.set(missed.value));
            atomics.last = Last::Atomic;
            return;
        }
        atomics.memory.step(thread, event);
        atomics.last = Last::Other;
        if self.pace != Pace::Free && (event.kind == EventKind::Sleep || event.kind.is_timeout()) {
            atomics.memory.settle(thread);
        }
    }
}
