//! Tracks the state of the sandbox, and recognizes errors that the sandbox itself causes, such as running out of space. A failure after
//! such an error is no evidence of a bug in the program.

use alloc::ffi::CString;
use alloc::vec::Vec;
use core::cell::{Cell, OnceCell};

use super::moves;
use crate::engine::host::keeper;
use crate::engine::kernel::call::{Call, Outcome};
use crate::engine::kernel::row::Caveat;
use crate::sys::call::Errno;
use crate::sys::file;

/// The state of the sandbox.
#[derive(Default)]
pub(crate) struct Sandboxed {
    /// Set before the first execution that has a process of its own.
    pub(crate) start: OnceCell<Start>,
    /// What the current execution has met.
    pub(crate) obstacle: Cell<Option<Obstacle>>,
    /// Whether some execution has needed the keeper for more than its files show. It is then asked after each.
    pub(crate) needs_keeper: Cell<bool>,
    pub(crate) views: super::views::Views,
    /// How many more files fitted into the sandbox when it was last renewed, and the executions since.
    pub(crate) renewed: Cell<(Option<u64>, u32)>,
}

impl Sandboxed {
    /// Before a call.
    pub(crate) fn see(&self, call: &Call) {
        if matches!(call.row().caveat, Caveat::NeedsKeeper) {
            self.needs_keeper.set(true);
        }
    }

    /// After a call has failed: its result.
    pub(crate) fn meet(&self, call: &Call, error: Errno) -> Outcome {
        let is_of_device = || file::status_of(call.int(0)).is_ok_and(|status| status.st_mode & libc::S_IFMT == libc::S_IFCHR);
        let obstacle = match error.0 {
            _ if !keeper::is_there() => return Err(error),
            // Tests of error handling write to `/dev/full`.
            libc::ENOSPC if !is_of_device() => Obstacle::Full,
            libc::EROFS => Obstacle::ReadOnly,
            libc::EOVERFLOW => Obstacle::Foreign,
            // Its callers expect that, and copy by other means.
            libc::EXDEV if call.number == libc::SYS_copy_file_range => return Err(error),
            libc::EXDEV => match moves::rename(call) {
                Some(result) => return result.map(|()| 0),
                None => Obstacle::Apart,
            },
            _ => return Err(error),
        };
        self.obstacle.set(Some(obstacle));
        Err(error)
    }

    /// At the end of an execution that has failed. The write that fills the sandbox is only short, and a child's errors are not seen.
    pub(crate) fn look_for_room(&self) {
        if keeper::is_there() && file::room().is_some_and(|room| room.f_bfree == 0 || room.f_ffree == 0) {
            self.obstacle.set(Some(Obstacle::Full));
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
    /// Its device and inode.
    pub(crate) file: [u64; 2],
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
    /// To change a file under all of its hard links.
    Linked,
}
