//! Walks over folders without allocating.

use std::ffi::CStr;
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, OwnedFd};

use rustix::fs::{AtFlags, Mode, OFlags, RawDir, SeekFrom, openat, seek, unlinkat};

/// Deeper folders are not entered, so that the stack and the descriptors suffice.
const DEEPEST: u32 = 200;

pub(super) fn open(parent: impl AsFd, name: &CStr) -> io::Result<OwnedFd> {
    Ok(openat(parent, name, OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?)
}

/// Whether `test` holds for the name of some entry. It may remove that entry.
pub(super) fn any(folder: &OwnedFd, mut test: impl FnMut(&CStr) -> bool) -> bool {
    let mut buffer = [MaybeUninit::uninit(); 1024];
    let _ = seek(folder, SeekFrom::Start(0));
    let mut entries = RawDir::new(folder, &mut buffer);
    while let Some(Ok(entry)) = entries.next() {
        if ![c".", c".."].contains(&entry.file_name()) && test(entry.file_name()) {
            return true;
        }
    }
    false
}

pub(super) fn each(folder: &OwnedFd, mut act: impl FnMut(&CStr)) {
    any(folder, |name| {
        act(name);
        false
    });
}

/// Removes a file or a tree. What cannot be removed only takes room.
pub(super) fn remove(parent: &OwnedFd, name: &CStr) {
    remove_at(parent, name, 0);
}

fn remove_at(parent: &OwnedFd, name: &CStr, depth: u32) {
    match open(parent, name) {
        Ok(folder) if depth < DEEPEST => {
            each(&folder, |name| remove_at(&folder, name, depth + 1));
            let _ = unlinkat(parent, name, AtFlags::REMOVEDIR);
        }
        _ => _ = unlinkat(parent, name, AtFlags::empty()),
    }
}

/// Whether an overlay's upper layer has more than folders that the lower one has too. Those remain of a file that was created and removed.
pub(super) fn adds_to(upper: &OwnedFd, lower: &OwnedFd) -> bool {
    adds_at(upper, lower, 0)
}

fn adds_at(upper: &OwnedFd, lower: &OwnedFd, depth: u32) -> bool {
    any(upper, |name| match (open(upper, name), open(lower, name)) {
        (Ok(upper), Ok(lower)) if depth < DEEPEST => adds_at(&upper, &lower, depth + 1),
        _ => true,
    })
}
