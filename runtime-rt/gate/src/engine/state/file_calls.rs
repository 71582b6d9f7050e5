//! What a system call is about to do to the names and contents of files. It is read before the call, while the old files are there.

use alloc::ffi::CString;
use alloc::vec::Vec;

use crate::sys::call::{Errno, descriptor, word};
use crate::sys::guarded;
use crate::sys::path::{self, File};

/// What a call does if it succeeds.
#[derive(Default)]
pub(crate) struct FileCall {
    /// A name that does not exist yet.
    pub(super) new_name: Option<CString>,
    /// The existing file that gets a further or another name.
    pub(super) source: Option<File>,
    /// The name that a file is moved away from.
    pub(super) moved: Option<(CString, File)>,
    /// A name that is removed or given to another file, with the file that it has now.
    pub(super) removed: Option<(CString, File)>,
    /// An existing file that is opened for reading.
    pub(super) read: Option<File>,
    /// An existing file that is opened for writing, or truncated.
    pub(super) written: Option<File>,
}

impl FileCall {
    /// `None` for a call that concerns no file by name.
    pub(crate) fn of(number: libc::c_long, arguments: &[usize; 6]) -> Option<Self> {
        let [first, second, third, fourth, ..] = *arguments;
        let here = word(libc::AT_FDCWD);
        let named = |folder, name| path::absolute(descriptor(folder), &path::at(name));
        Some(match number {
            libc::SYS_open => Self::open(named(here, first)?, descriptor(second)),
            libc::SYS_openat => Self::open(named(first, second)?, descriptor(third)),
            // Its flags are in a structure, so assume the most.
            libc::SYS_openat2 => Self::open(named(first, second)?, libc::O_RDWR),
            libc::SYS_creat => Self::open(named(here, first)?, libc::O_CREAT | libc::O_WRONLY),
            libc::SYS_truncate => Self::open(named(here, first)?, libc::O_WRONLY),
            libc::SYS_mkdir | libc::SYS_mknod => Self::create(named(here, first)?),
            libc::SYS_mkdirat | libc::SYS_mknodat => Self::create(named(first, second)?),
            libc::SYS_symlink => Self::create(named(here, second)?),
            libc::SYS_symlinkat => Self::create(named(second, third)?),
            libc::SYS_bind => Self::create(path::absolute(libc::AT_FDCWD, &socket_path(second, third)?)?),
            libc::SYS_link => Self::link(&named(here, first)?, named(here, second)?)?,
            libc::SYS_linkat => Self::link(&named(first, second)?, named(third, fourth)?)?,
            libc::SYS_rename => Self::rename(named(here, first)?, named(here, second)?)?,
            libc::SYS_renameat | libc::SYS_renameat2 => Self::rename(named(first, second)?, named(third, fourth)?)?,
            libc::SYS_unlink | libc::SYS_rmdir => Self { removed: existing(named(here, first)?), ..Self::default() },
            libc::SYS_unlinkat => Self { removed: existing(named(first, second)?), ..Self::default() },
            _ => return None,
        })
    }

    fn create(name: CString) -> Self {
        Self { new_name: Some(name).filter(|name| path::entry(name) == Err(Errno(libc::ENOENT))), ..Self::default() }
    }

    fn open(name: CString, flags: i32) -> Self {
        let (file, mode) = (path::target(&name).ok(), flags & libc::O_ACCMODE);
        let created = if flags & libc::O_CREAT == 0 { Self::default() } else { Self::create(name) };
        let writes = mode != libc::O_RDONLY || flags & libc::O_TRUNC != 0;
        Self { read: file.filter(|_| mode != libc::O_WRONLY), written: file.filter(|_| writes), ..created }
    }

    fn link(from: &CString, to: CString) -> Option<Self> {
        Some(Self { source: Some(path::entry(from).ok()?), ..Self::create(to) })
    }

    fn rename(from: CString, to: CString) -> Option<Self> {
        let linked = Self::link(&from, to.clone())?;
        Some(Self { moved: existing(from), removed: existing(to), ..linked })
    }
}

fn existing(name: CString) -> Option<(CString, File)> {
    path::entry(&name).ok().map(|file| (name, file))
}

/// The path in an address of a local socket; empty for an abstract one.
fn socket_path(address: usize, length: usize) -> Option<Vec<u8>> {
    const FAMILY: usize = 2;
    let is_local = address != 0 && i32::from(guarded::byte(address)?) == libc::AF_UNIX;
    is_local.then(|| path::at(address + FAMILY).into_iter().take(length.saturating_sub(FAMILY)).collect())
}
