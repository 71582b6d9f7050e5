//! The files, folders and sockets that an execution has created. One that fails, is cut or is abandoned never gets to its own clean-up, and the
//! next one would fail over what it left: so these are removed then.
//!
//! invariant: only an inode that this execution created, and that replaced nothing, is removed. When in doubt it stays:
//! - It stays under a name that an older file lost, and inside a folder of such a name. Names are compared without their folders, since
//!   many paths lead to one folder.
//! - If it has contents, it stays once older contents may be gone. It may be their only copy, as a backup or a journal is.
//!
//! Not handled: older files are not restored, and what the program removes before `main` is not seen. What a child process creates
//! stays, as do the contents of a folder that was renamed.

use alloc::collections::BTreeSet;
use alloc::ffi::CString;
use alloc::vec::Vec;
use core::cell::RefCell;
use core::ffi::CStr;

use explorer::target::page::Note;

use super::file_calls::FileCall;
use crate::engine::host::control;
use crate::sys::path::{self, File, Inode};

/// What becomes of an execution's files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// They are the program's results.
    Stay,
    /// They are removed.
    Go,
}

/// What the current execution has done to files.
#[derive(Default)]
pub(crate) struct CreatedFiles(RefCell<Changes>);

/// An *older* file is one that this execution did not create.
#[derive(Default)]
struct Changes {
    /// Oldest first.
    created: Vec<(CString, Inode)>,
    inodes: BTreeSet<Inode>,
    /// The names that older files and folders have lost.
    vacated: BTreeSet<Vec<u8>>,
    /// Whether an older file with contents was removed or replaced.
    has_removed_contents: bool,
    /// The older files with contents that were opened for reading, and for writing.
    read: BTreeSet<Inode>,
    written: BTreeSet<Inode>,
}

impl CreatedFiles {
    /// After a call has succeeded.
    pub(crate) fn add(&self, FileCall { new_name, source, moved, removed, read, written }: FileCall) {
        let changes = &mut *self.0.borrow_mut();
        let is_older = |file: &File| !changes.inodes.contains(&file.inode);
        let older_contents = |file: Option<File>| file.filter(|file| is_older(file) && file.has_contents).map(|file| file.inode);
        changes.read.extend(older_contents(read));
        changes.written.extend(older_contents(written));
        changes.has_removed_contents |= older_contents(removed.as_ref().map(|(_, file)| *file)).is_some();
        for (name, _) in [moved, removed].iter().flatten().filter(|(_, file)| is_older(file)) {
            changes.vacated.extend(components(name).next_back().map(<[u8]>::to_vec));
        }
        // An older file stays, under whatever name.
        if let Some(name) = new_name.filter(|_| !source.as_ref().is_some_and(is_older))
            && let Ok(file) = path::entry(&name)
        {
            changes.inodes.insert(file.inode);
            changes.created.push((name, file.inode));
        }
    }

    /// The execution is over.
    pub(crate) fn end(&self, fate: Fate) {
        let changes = self.0.take();
        if fate == Fate::Stay {
            return;
        }
        // What a child process removes is not seen.
        let may_be_copies = changes.has_removed_contents || !changes.read.is_disjoint(&changes.written) || control::has_noted(Note::Forks);
        for (name, inode) in changes.created.iter().rev() {
            let replaces = components(name).any(|component| changes.vacated.contains(component));
            if !replaces && path::entry(name).is_ok_and(|file| file.inode == *inode && !(file.has_contents && may_be_copies)) {
                path::remove(name);
            }
        }
    }

    /// Whether no hook is in the middle of something.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.0.try_borrow_mut().is_ok()
    }
}

fn components(path: &CStr) -> impl DoubleEndedIterator<Item = &[u8]> {
    path.to_bytes().split(|&byte| byte == b'/').filter(|component| !component.is_empty())
}
