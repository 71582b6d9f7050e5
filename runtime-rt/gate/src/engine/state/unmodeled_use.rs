//! What an execution has done that the model does not cover (see `unmodeled`).

use alloc::vec::Vec;
use core::cell::{Cell, RefCell};

use model::ids::ThreadId;

/// What an execution has done so far that matters to them.
#[derive(Default)]
pub(crate) struct Unseen {
    /// What it has mapped.
    pub(crate) mapped: Mapped,
    /// Files by which it looks at itself.
    pub(crate) own_files: OwnFiles,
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
}

/// What was mapped that may be a file, or be mapped again.
#[derive(Default)]
pub(crate) struct Mapped {
    pub(crate) any: Cell<bool>,
    /// Whether the program had a writable shared mapping before `main`. It holds for all executions.
    pub(crate) before_main: Cell<bool>,
    /// The numbers of files. They are told apart by number alone: few file systems agree on what their device is.
    pub(crate) files: RefCell<Vec<u64>>,
}

impl Mapped {
    /// An execution begins.
    pub(crate) fn begin(&self) {
        self.any.set(false);
        self.files.borrow_mut().clear();
    }

    /// A file is mapped; whether it was before.
    pub(crate) fn add(&self, file: u64) -> bool {
        self.any.set(true);
        let mut files = self.files.borrow_mut();
        let was = files.contains(&file);
        if !was {
            files.push(file);
        }
        was
    }
}

/// Whether the execution has opened any.
#[derive(Default)]
pub(crate) struct OwnFiles(pub(crate) Cell<bool>);

impl OwnFiles {
    /// An execution begins.
    pub(crate) fn begin(&self) {
        self.0.set(false);
    }
}

/// Whose state it is, as sets of threads in which those from the 64th on count as one.
#[derive(Default)]
pub(crate) struct OwnState {
    /// For whom it was set last, and how many threads there were: those made later have it too.
    pub(crate) last: Cell<Option<(usize, usize)>>,
    /// For whom others have set it.
    pub(crate) given: Cell<u64>,
    /// Whose was asked for.
    pub(crate) asked: Cell<u64>,
}

impl OwnState {
    /// An execution begins.
    pub(crate) fn begin(&self) {
        self.last.set(None);
        self.given.set(0);
        self.asked.set(0);
    }
}
