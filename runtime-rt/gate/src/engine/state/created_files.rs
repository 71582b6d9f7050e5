//! The files, folders and sockets that an execution has created. One that fails, is cut or is abandoned never gets to its own clean-up, and the
//! next one would fail over what it left: so these are removed then.
//!
//! invariant: only a path that did not exist before this execution is removed, and only while it names the file that was created.
//! Not handled: files that were changed or deleted, what a child process creates, and the contents of a folder that was renamed.

use alloc::ffi::CString;
use alloc::vec::Vec;
use core::cell::RefCell;

use crate::sys::call::{Errno, descriptor, word};
use crate::sys::{guarded, path};

/// What a call is about to create.
pub(crate) struct Creation {
    path: CString,
    /// The file that it gives this new name.
    renamed: Option<(u64, u64)>,
}

/// What becomes of an execution's files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// They are the program's results.
    Stay,
    /// They are removed.
    Go,
}

/// Their paths and identities, oldest first.
#[derive(Default)]
pub(crate) struct CreatedFiles(RefCell<Vec<(CString, (u64, u64))>>);

impl Creation {
    /// Before a call: what it creates if it succeeds.
    pub(crate) fn by(number: libc::c_long, arguments: &[usize; 6]) -> Option<Self> {
        let [first, second, third, fourth, ..] = *arguments;
        let here = word(libc::AT_FDCWD);
        let named = |folder, name| path::absolute(descriptor(folder), &path::at(name));
        let (path, from) = match number {
            libc::SYS_open if second & word(libc::O_CREAT) != 0 => (named(here, first), None),
            libc::SYS_openat if third & word(libc::O_CREAT) != 0 => (named(first, second), None),
            libc::SYS_creat | libc::SYS_mkdir | libc::SYS_mknod => (named(here, first), None),
            libc::SYS_mkdirat | libc::SYS_mknodat => (named(first, second), None),
            libc::SYS_link | libc::SYS_symlink => (named(here, second), None),
            libc::SYS_linkat => (named(third, fourth), None),
            libc::SYS_symlinkat => (named(second, third), None),
            libc::SYS_rename => (named(here, second), Some(named(here, first)?)),
            libc::SYS_renameat | libc::SYS_renameat2 => (named(third, fourth), Some(named(first, second)?)),
            libc::SYS_bind => (path::absolute(libc::AT_FDCWD, &socket_path(second, third)?), None),
            _ => return None,
        };
        let renamed = from.map(|from| path::identity(&from)).transpose().ok()?;
        path.filter(|path| path::identity(path) == Err(Errno(libc::ENOENT))).map(|path| Self { path, renamed })
    }
}

/// The path in an address of a local socket; empty for an abstract one.
fn socket_path(address: usize, length: usize) -> Option<Vec<u8>> {
    const FAMILY: usize = 2;
    let is_local = address != 0 && i32::from(guarded::byte(address)?) == libc::AF_UNIX;
    is_local.then(|| path::at(address + FAMILY).into_iter().take(length.saturating_sub(FAMILY)).collect())
}

impl CreatedFiles {
    /// After the call has succeeded.
    pub(crate) fn add(&self, Creation { path, renamed }: Creation) {
        let mut files = self.0.borrow_mut();
        // A file that was there before stays, under whatever name.
        let is_ours = |file| files.iter().any(|(old, known)| *known == file && path::identity(old).is_err());
        if let Some(identity) = path::identity(&path).ok().filter(|_| renamed.is_none_or(is_ours)) {
            files.push((path, identity));
        }
    }

    /// The execution is over.
    pub(crate) fn end(&self, fate: Fate) {
        for (path, identity) in self.0.borrow_mut().drain(..).rev() {
            if fate == Fate::Go && path::identity(&path) == Ok(identity) {
                path::remove(&path);
            }
        }
    }

    /// Whether no hook is in the middle of something.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.0.try_borrow_mut().is_ok()
    }
}
