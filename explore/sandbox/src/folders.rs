//! Walks over folders, for the keeper and the supervisor. Nothing here allocates.

use std::ffi::CStr;
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

use rustix::fs::{AtFlags, FileType, Mode, OFlags, RawDir, SeekFrom, Stat, Timespec, Timestamps};
use rustix::fs::{chmodat, openat, seek, statat, unlinkat, utimensat};
use rustix::io::Errno;

use crate::digest::Lines;

/// Deeper folders are not entered, so that the stack and the descriptors suffice.
const DEEPEST: u32 = 200;

pub(crate) fn open(parent: impl AsFd, name: &CStr) -> io::Result<OwnedFd> {
    Ok(openat(parent, name, OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?)
}

/// Whether `test` holds for the name of some entry. It may remove that entry.
pub(crate) fn any(folder: &OwnedFd, mut test: impl FnMut(&CStr) -> bool) -> bool {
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

pub(crate) fn each(folder: &OwnedFd, mut act: impl FnMut(&CStr)) {
    any(folder, |name| {
        act(name);
        false
    });
}

/// Gives a file the mode and the time of another.
pub(crate) fn set_status(folder: impl AsFd, name: impl rustix::path::Arg + Copy, like: &Stat) -> io::Result<()> {
    chmodat(&folder, name, Mode::from_raw_mode(like.st_mode), AtFlags::empty())?;
    let time = Timespec { tv_sec: like.st_mtime, tv_nsec: like.st_mtime_nsec.cast_signed() };
    Ok(utimensat(&folder, name, &Timestamps { last_access: time, last_modification: time }, AtFlags::empty())?)
}

/// Removes a file or a tree, also what the program has made read-only. Returns whether it is gone; what is left only takes room.
pub(crate) fn remove(parent: impl AsFd, name: &CStr) -> bool {
    matches!(remove_at(parent.as_fd(), name, 0), Ok(()) | Err(Errno::NOENT))
}

fn remove_at(parent: BorrowedFd<'_>, name: &CStr, depth: u32) -> Result<(), Errno> {
    match unlinkat(parent, name, AtFlags::empty()) {
        Err(Errno::ISDIR) if depth < DEEPEST => {
            let _ = chmodat(parent, name, Mode::RWXU, AtFlags::empty());
            open(parent, name).iter().for_each(|folder| each(folder, |name| _ = remove_at(folder.as_fd(), name, depth + 1)));
            unlinkat(parent, name, AtFlags::REMOVEDIR)
        }
        unlinked => unlinked,
    }
}

/// Whether an overlay's upper layer has more than folders that the lower one has too. Those remain of a file that was created and removed.
pub(crate) fn adds_to(upper: &OwnedFd, lower: &OwnedFd) -> bool {
    adds_at(upper, lower, 0)
}

fn adds_at(upper: &OwnedFd, lower: &OwnedFd, depth: u32) -> bool {
    any(upper, |name| match (open(upper, name), open(lower, name)) {
        (Ok(upper), Ok(lower)) if depth < DEEPEST => adds_at(&upper, &lower, depth + 1),
        _ => true,
    })
}

/// Whether an upper layer hides a file with several names. One that was linked anew in its place does not count.
pub(crate) fn splits_link(upper: &OwnedFd, lower: &OwnedFd) -> bool {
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

/// The digest of the names and contents of a file or of those in a tree. What is no regular file, such as the mark of a removed one, has
/// only its name, which is in the `seed`.
pub(crate) fn digest(parent: impl AsFd, name: &CStr, seed: u64) -> u64 {
    digest_at(parent.as_fd(), name, seed, 0)
}

fn digest_at(parent: BorrowedFd<'_>, name: &CStr, seed: u64, depth: u32) -> u64 {
    let Some(folder) = open(parent, name).ok().filter(|_| depth <= DEEPEST) else { return digest_of_file(parent, name, Lines::new(seed)) };
    let mut sum = 0_u64;
    each(&folder, |name| {
        sum = sum.wrapping_add(digest_at(folder.as_fd(), name, Lines::new(seed).with(name.to_bytes()).digest(), depth + 1))
    });
    sum
}

// Not inlined, so that its buffer is not in each frame of the walk.
#[inline(never)]
fn digest_of_file(folder: BorrowedFd<'_>, name: &CStr, mut lines: Lines) -> u64 {
    let is_regular = statat(folder, name, AtFlags::SYMLINK_NOFOLLOW).is_ok_and(|file| FileType::from_raw_mode(file.st_mode).is_file());
    if let Some(Ok(file)) = is_regular.then(|| openat(folder, name, OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty())) {
        let mut buffer = [0; 1 << 14];
        while let Ok(length @ 1..) = rustix::io::read(&file, &mut buffer) {
            lines = lines.with(&buffer[..length]);
        }
    }
    lines.digest()
}
