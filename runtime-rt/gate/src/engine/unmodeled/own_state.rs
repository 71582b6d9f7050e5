//! Detects reliance on per-thread kernel state (affinity, priority, credentials), which fibers share through their one OS thread.
//!
//! The result gets a note if a thread reads a value that was set for another, or if a value is both read and set by another thread, in
//! either order. So does a change of credentials while other threads live. Otherwise a thread may set its own state, or inherit what was
//! set before its creation.

use core::cell::{Cell, RefCell};

use explorer::protocol::page::Note;
use model::ids::ThreadId;

use crate::engine::host::control;
use crate::engine::kernel::call::{self, Call};
use crate::engine::kernel::row::Caveat;
use crate::gate::model::Model;

/// Whose state it is, as sets of threads in which those from the 64th on count as one.
#[derive(Default)]
pub(crate) struct OwnState {
    /// For whom it was set last, and how many threads there were: those made later have it too.
    last: Cell<Option<(usize, usize)>>,
    /// For whom others have set it.
    given: Cell<u64>,
    /// Whose was asked for.
    pub(crate) asked: Cell<u64>,
}

impl OwnState {
    /// An execution begins.
    pub(super) fn begin(&self) {
        self.last.set(None);
        self.given.set(0);
        self.asked.set(0);
    }

    /// Before a thread's call: notes what it says, or does, that is another thread's.
    pub(super) fn look(&self, model: &RefCell<Model>, me: ThreadId, call: &Call) {
        let (named, sets) = match call.row().caveat {
            Caveat::Gets(named) => (named, false),
            Caveat::Sets(named) => (named, true),
            Caveat::Rights if !model.borrow().is_last() => return control::note(Note::OfOthers),
            _ => return,
        };
        let (me, threads) = (me.index(), model.borrow().threads.len());
        let of = named.and_then(|at| call::thread(&model.borrow(), call.arguments[at])).map_or(me, |thread| thread.index());
        let bit = |thread: usize| 1 << thread.min(63);
        if sets {
            self.last.set(Some((of, threads)));
            if of != me {
                self.given.set(self.given.get() | bit(of));
            }
        } else {
            self.asked.set(self.asked.get() | bit(of));
        }
        let is_of_another = !sets && self.last.get().is_some_and(|(last, threads)| last != of && of < threads);
        if is_of_another || self.given.get() & self.asked.get() != 0 {
            control::note(Note::OfOthers);
        }
    }
}
