//! Checks each system call for unmodeled effects, so that the result can note them.
//!
//! Each kind has a file: aliased memory (`memory_twice`), the program's own `/proc` files (`own_files`), and per-thread kernel state
//! (`own_state`).

use core::cell::{Cell, RefCell};

use model::ids::ThreadId;

use super::memory_twice::Mapped;
use super::own_files::OwnFiles;
use super::own_state::OwnState;
use crate::engine::kernel::call::{Call, Outcome};
use crate::gate::model::Model;

/// What an execution has done so far that matters to them.
#[derive(Default)]
pub(crate) struct Unseen {
    /// What it has mapped.
    pub(crate) mapped: Mapped,
    /// Files by which it looks at itself.
    own_files: OwnFiles,
    /// Whose state the kernel keeps.
    pub(crate) own_state: OwnState,
    /// The last thread that read the time while others were about.
    pub(crate) clock_reader: Cell<Option<ThreadId>>,
    /// The time after its last read, and how many reads there were since anything else made it pass.
    pub(crate) clock_reads: Cell<(u64, u64)>,
}

impl Unseen {
    /// An execution begins.
    pub(crate) fn begin(&self) {
        self.mapped.begin();
        self.own_files.begin();
        self.own_state.begin();
        self.clock_reader.set(None);
        self.clock_reads.set((0, 0));
    }

    /// Before a thread's call. The model is borrowed only if need be: a handler of a fault may make calls in the middle of a hook.
    pub(crate) fn before(&self, model: &RefCell<Model>, me: ThreadId, call: &Call) {
        self.own_state.look(model, me, call);
        OwnFiles::look_at_name(model, call);
    }

    /// After it.
    pub(crate) fn after(&self, model: &RefCell<Model>, call: &Call, outcome: Outcome) {
        self.mapped.look(model, call, outcome);
        self.own_files.look(model, call, outcome);
    }
}
