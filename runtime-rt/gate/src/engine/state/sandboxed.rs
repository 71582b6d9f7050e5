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
    /// Whether some execution has needed the keeper for more than its files show. It is then asked after each.
    pub(crate) needs_keeper: Cell<bool>,
    /// How many more files fitted into the sandbox when it was last renewed, and the executions since.
    pub(crate) renewed: Cell<(Option<u64>, u32)>,
}

impl Sandboxed {
    /// Before a call. These make an IPC object, or can change the top folder of an overlay without adding a file to it.
    pub(crate) fn see(&self, number: libc::c_long) {
        const MAKE: [libc::c_long; 4] = [libc::SYS_msgget, libc::SYS_semget, libc::SYS_shmget, libc::SYS_mq_open];
        const MODE: [libc::c_long; 4] = [libc::SYS_chmod, libc::SYS_fchmod, libc::SYS_fchmodat, libc::SYS_fchmodat2];
        const OWNER: [libc::c_long; 4] = [libc::SYS_chown, libc::SYS_fchown, libc::SYS_lchown, libc::SYS_fchownat];
        if [MAKE, MODE, OWNER].as_flattened().contains(&number) {
            self.needs_keeper.set(true);
        }
    }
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
