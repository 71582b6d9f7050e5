//! The runtime archives, as files for the linker.
//!
//! Not here: what they do (`runtime-rt`).

use std::path::{Path, PathBuf};

use crate::base::error::Failure;
use crate::project::linked::Linked;

/// One archive to link into a program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Runtime {
    /// Records accesses (profile).
    Record,
    /// Injected locks (harden).
    Lock,
    /// The same for a shared library.
    HiddenLock,
    /// The scheduling gate (check).
    Gate,
    /// Property monitors (enforce).
    Monitor,
}

impl Runtime {
    pub(super) fn of_locks(linked: &Linked) -> Self {
        if linked.is_library() { Self::HiddenLock } else { Self::Lock }
    }

    fn archive(self) -> archives::Archive {
        match self {
            Self::Record => archives::RECORD,
            Self::Lock => archives::LOCK,
            Self::HiddenLock => archives::LOCK_HIDDEN,
            Self::Gate => archives::GATE,
            Self::Monitor => archives::MONITOR,
        }
    }

    fn file_name(self) -> &'static str {
        match self {
            Self::Record => "libatomfix_rt_record.a",
            Self::Lock | Self::HiddenLock => "libatomfix_rt_lock.a",
            Self::Gate => "libatomfix_rt_gate.a",
            Self::Monitor => "libatomfix_rt_monitor.a",
        }
    }

    /// A hash of the archive: part of the identity of what is built with it.
    pub(crate) fn hash(self) -> &'static str {
        self.archive().hash
    }

    /// Writes the archive into a folder, for the linker.
    pub(crate) fn unpack(self, folder: &Path) -> Result<PathBuf, Failure> {
        let path = folder.join(self.file_name());
        std::fs::write(&path, self.archive().content).map_err(|error| {
            Failure::usage(format!("{}: {error}", folder.display()), "free some space, or set TMPDIR to a writable folder")
        })?;
        Ok(path)
    }
}
