//! Landlock, by which the kernel refuses a process every change to files outside of some folders.
//!
//! It does not cover a file's mode, owner, times and attributes.

use std::io;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};

use rustix::fs::{FileType, fstat};

use super::basic::{checked, owned};

const WRITE: u64 = 1 << 1;
/// To remove, and to make each kind of file.
const REMOVE_AND_MAKE: u64 = 0x1ff0;
/// To link or move into another folder; from version 2 on. Before that it is always refused.
const REFER: u64 = 1 << 13;
/// From version 3 on.
const TRUNCATE: u64 = 1 << 14;

/// The places where files may be changed.
pub(crate) struct Rules {
    set: OwnedFd,
    /// The rights that this kernel knows.
    rights: u64,
}

impl Rules {
    /// None so far.
    pub(crate) fn new() -> io::Result<Self> {
        // SAFETY: only asks for the version.
        let version = checked(unsafe { libc::syscall(libc::SYS_landlock_create_ruleset, 0_usize, 0_usize, 1) })?;
        let rights = WRITE | REMOVE_AND_MAKE | if version >= 2 { REFER } else { 0 } | if version >= 3 { TRUNCATE } else { 0 };
        // SAFETY: the kernel reads the first word of a `landlock_ruleset_attr`.
        let set = checked(unsafe { libc::syscall(libc::SYS_landlock_create_ruleset, &raw const rights, 8_usize, 0) })?;
        Ok(Self { set: owned(set)?, rights })
    }

    /// Adds a file, or a folder with all that is in it. Does not allocate.
    pub(crate) fn allow(&self, place: impl AsFd) -> io::Result<()> {
        let is_folder = FileType::from_raw_mode(fstat(&place)?.st_mode).is_dir();
        let rights = if is_folder { self.rights } else { self.rights & (WRITE | TRUNCATE) };
        let rule = [rights, place.as_fd().as_raw_fd().unsigned_abs().into()];
        // SAFETY: the kernel reads a `landlock_path_beneath_attr`: the rights, and 4 bytes of the second word.
        checked(unsafe { libc::syscall(libc::SYS_landlock_add_rule, self.set.as_raw_fd(), 1, &raw const rule, 0) }).map(drop)
    }

    /// Binds this process and all that it starts. Does not allocate.
    pub(crate) fn enforce(&self) -> io::Result<()> {
        rustix::thread::set_no_new_privs(true)?;
        // SAFETY: takes only numbers.
        checked(unsafe { libc::syscall(libc::SYS_landlock_restrict_self, self.set.as_raw_fd(), 0) }).map(drop)
    }
}
