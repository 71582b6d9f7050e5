//! The fault that a fiber dies of, and spare stacks for fibers that overflowed their own.

use alloc::boxed::Box;
use alloc::vec::Vec;

use model::ids::{SiteKey, ThreadId};

use crate::sys::fault::Frame;

/// What a fiber dies of.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Fault {
    /// A deadly signal, and its address.
    Signal(i32, usize),
    /// Its stack has no room left.
    #[default]
    Stack,
}

/// A fault that went to a handler of the program.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Caught {
    pub(crate) thread: ThreadId,
    pub(crate) site: Option<SiteKey>,
    pub(crate) signal: i32,
    pub(crate) address: usize,
    /// Whether the thread has that signal blocked since.
    pub(crate) is_blocked: bool,
    /// What the handler runs on.
    pub(crate) frame: Frame,
}

/// Stacks for fibers whose own has no room left: what is left for them to do is to end.
#[derive(Default)]
pub(crate) struct Refuges {
    stacks: Vec<Box<[u8]>>,
    /// How many of them are in use in this execution.
    used: usize,
}

impl Refuges {
    const BYTES: usize = 1 << 16;

    /// A new execution begins.
    pub(crate) fn begin(&mut self) {
        self.used = 0;
    }

    /// The end of one that nobody uses.
    pub(crate) fn next_end(&mut self) -> usize {
        if self.used == self.stacks.len() {
            self.stacks.push(alloc::vec![0; Self::BYTES].into_boxed_slice());
        }
        self.used += 1;
        self.stacks[self.used - 1].as_ptr_range().end.expose_provenance()
    }
}
