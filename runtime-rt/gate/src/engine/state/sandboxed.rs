//! What the engine keeps for executions in a sandbox.

use alloc::ffi::CString;
use alloc::vec::Vec;
use core::cell::{Cell, OnceCell};

/// The state of the sandbox.
#[derive(Default)]
pub(crate) struct Sandboxed {
    /// Set before the first execution that has a process of its own.
    pub(crate) start: OnceCell<Start>,
    /// What the current execution has met.
    pub(crate) obstacle: Cell<Option<Obstacle>>,
}

/// What the program has open when `main` begins. An execution opens it again, in its own overlays.
pub(crate) struct Start {
    pub(crate) folder: Option<CString>,
    pub(crate) files: Vec<Opened>,
}

/// An open file or folder.
pub(crate) struct Opened {
    pub(crate) descriptor: i32,
    /// `None` if it has been removed.
    pub(crate) path: Option<CString>,
}

/// Something that a program may be able to do only outside the sandbox.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Obstacle {
    /// To write more.
    Full,
    /// To write where there is no overlay.
    ReadOnly,
    /// To change a file of another owner or group.
    Foreign,
    /// To link or move from one overlay to another.
    Apart,
}
