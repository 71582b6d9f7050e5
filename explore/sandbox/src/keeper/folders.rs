//! Walks over folders without allocating.

use std::ffi::CStr;
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

use rustix::fs::{AtFlags, FileType, Mode, OFlags, RawDir, SeekFrom, openat, seek, statat, unlinkat};

use crate::digest::Lines;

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
pub(super) fn remove(parent: impl AsFd, name: &CStr) {
    remove_at(parent.as_fd(), name, 0);
}

fn remove_at(parent: BorrowedFd<'_>, name: &CStr, depth: u32) {
    match open(parent, name) {
        Ok(folder) if depth < DEEPEST => {
            each(&folder, |name| remove_at(folder.as_fd(), name, depth + 1));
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

/// Whether an upper layer hides a file with several names. One that was linked anew in its place does not count.
pub(super) fn splits_link(upper: &OwnedFd, lower: &OwnedFd) -> bool {
    splits_at(upper, lower, 0)
}

fn splits_at(upper: &OwnedFd, lower: &OwnedFd, depth: u32) -> bool {
    let is_linked = |folder: &OwnedFd, name: &CStr| {
        statat(folder, name, AtFlags::SYMLINK_NOFOLLOW)
            .is_ok_and(|file| FileType::from_raw_mode(file.st_mode).is_file() && file.st_nlink > 1)
    };
    any(upper, |name| match (open(upper, name), open(lower, name)) {
        (Ok(upper), Ok(lower)) => depth < DEEPEST && splits_at(&upper, &lower, depth + 1),
        _ => is_linked(lower, name) && !is_linked(upper, name),
    })
}

/// The digest of the names and contents of the files in a tree. What is no regular file, such as the mark of a removed one, has only its name.
pub(super) fn digest(folder: &OwnedFd, seed: u64) -> u64 {
    digest_at(folder, seed, 0)
}

fn digest_at(folder: &OwnedFd, seed: u64, depth: u32) -> u64 {
    let mut sum = 0_u64;
    each(folder, |name| {
        let seed = Lines::new(seed).with(name.to_bytes()).digest();
        sum = sum.wrapping_add(match open(folder, name) {
            Ok(inner) if depth < DEEPEST => digest_at(&inner, seed, depth + 1),
            _ => digest_of_file(folder, name, Lines::new(seed)),
        });
    });
    sum
}

// Not inlined, so that its buffer is not in each frame of the walk.
#[inline(never)]
fn digest_of_file(folder: &OwnedFd, name: &CStr, mut lines: Lines) -> u64 {
    let is_regular = statat(folder, name, AtFlags::SYMLINK_NOFOLLOW).is_ok_and(|file| FileType::from_raw_mode(file.st_mode).is_file());
    if let Some(Ok(file)) = is_regular.then(|| openat(folder, name, OFlags::RDONLY, Mode::empty())) {
        let mut buffer = [0; 1 << 14];
        while let Ok(length @ 1..) = rustix::io::read(&file, &mut buffer) {
            lines = lines.with(&buffer[..length]);
        }
    }
    lines.digest()
}
