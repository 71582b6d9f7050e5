//! The thread whose system call is held: its memory and its descriptors, through `/proc`.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;

use crate::sys::seccomp::{Call, Reply};

pub(super) struct Caller {
    pub(super) call: Call,
    memory: File,
}

/// What is to become of a call.
pub(super) enum Verdict {
    Reply(Reply),
    /// It is made with some arguments replaced.
    Redirect(Caller, Vec<Replacement>),
    /// It is refused, since its thread cannot be traced.
    Untraceable,
}

/// A new value for an argument that is a pointer.
pub(super) struct Replacement {
    pub(super) argument: usize,
    pub(super) bytes: Vec<u8>,
    /// The argument that is to hold their number.
    pub(super) length: Option<usize>,
}

pub(super) const PROCEED: Verdict = Verdict::Reply(Reply::Proceed);

pub(super) fn error(errno: i32) -> io::Error {
    io::Error::from_raw_os_error(errno)
}

impl Caller {
    /// An error if the thread may not be traced, as after a change of its user.
    pub(super) fn of(call: Call) -> io::Result<Self> {
        Ok(Self { call, memory: File::options().read(true).write(true).open(format!("/proc/{}/mem", call.thread))? })
    }

    pub(super) fn read(&self, address: u64, bytes: &mut [u8]) -> io::Result<()> {
        self.memory.read_exact_at(bytes, address).map_err(|_| error(libc::EFAULT))
    }

    pub(super) fn write(&self, address: u64, bytes: &[u8]) -> io::Result<()> {
        self.memory.write_all_at(bytes, address).map_err(|_| error(libc::EFAULT))
    }

    /// The string that an argument points to; empty for a null pointer.
    pub(super) fn path(&self, argument: usize) -> io::Result<PathBuf> {
        let (address, mut bytes) = (self.call.arguments[argument], vec![0; libc::PATH_MAX as usize]);
        let read = if address == 0 { 1 } else { self.memory.read_at(&mut bytes, address).map_err(|_| error(libc::EFAULT))? };
        bytes.truncate(bytes[..read].iter().position(|&byte| byte == 0).ok_or(error(libc::ENAMETOOLONG))?);
        Ok(OsString::from_vec(bytes).into())
    }

    /// The link to one of its descriptors, or for `AT_FDCWD` to its working directory.
    pub(super) fn link(&self, descriptor: i32) -> PathBuf {
        let name = if descriptor == libc::AT_FDCWD { "cwd".to_owned() } else { format!("fd/{descriptor}") };
        format!("/proc/{}/{name}", self.call.thread).into()
    }

    /// Where that leads.
    pub(super) fn opened(&self, descriptor: i32) -> io::Result<PathBuf> {
        fs::read_link(self.link(descriptor)).map_err(|_| error(libc::EBADF))
    }

    /// Writes the replacements below `free` on its stack, and returns the new arguments.
    pub(super) fn replace(&self, replacements: &[Replacement], mut free: u64) -> io::Result<[u64; 6]> {
        let mut arguments = self.call.arguments;
        for Replacement { argument, bytes, length } in replacements {
            free = (free - bytes.len() as u64) & !7;
            self.write(free, bytes)?;
            arguments[*argument] = free;
            length.iter().for_each(|&length| arguments[length] = bytes.len() as u64);
        }
        Ok(arguments)
    }
}
