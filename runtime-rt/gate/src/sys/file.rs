//! Files and folders by their descriptors and absolute paths.

use alloc::ffi::CString;
use alloc::vec::Vec;
use core::ffi::CStr;
use core::mem::MaybeUninit;

use super::call::{self, Errno, descriptor, system_call, word};

const HERE: usize = libc::AT_FDCWD.cast_unsigned() as usize;

/// A descriptor of the engine's own, which is closed at the end.
pub(crate) struct File(pub(crate) i32);

impl Drop for File {
    fn drop(&mut self) {
        call::close(self.0);
    }
}

/// An argument that the kernel only reads.
#[derive(Clone, Copy)]
enum Given<'a> {
    Number(usize),
    Path(&'a CStr),
}
use Given::{Number, Path};

/// Makes a call that writes no memory, and closes no descriptor of another owner's.
fn make(number: libc::c_long, given: &[Given<'_>]) -> Result<usize, Errno> {
    let mut arguments = [0; 6];
    for (argument, given) in arguments.iter_mut().zip(given) {
        *argument = match *given {
            Number(number) => number,
            Path(path) => path.as_ptr().expose_provenance(),
        };
    }
    // SAFETY: this file makes only such calls through here, and each path ends with a zero.
    unsafe { system_call(number, arguments) }
}

pub(crate) fn open(path: &CStr, flags: i32, mode: u32) -> Result<File, Errno> {
    make(libc::SYS_open, &[Path(path), Number(word(flags)), Number(mode as usize)]).map(|opened| File(descriptor(opened)))
}

/// An empty file in memory.
pub(crate) fn unnamed() -> Result<File, Errno> {
    make(libc::SYS_memfd_create, &[Path(c"atomfix")]).map(|made| File(descriptor(made)))
}

/// The status of a path, without following a link at its end.
pub(crate) fn status(path: &CStr) -> Result<libc::stat, Errno> {
    status_at(HERE, path.as_ptr().expose_provenance(), libc::AT_SYMLINK_NOFOLLOW)
}

pub(crate) fn status_of(file: i32) -> Result<libc::stat, Errno> {
    status_by(libc::SYS_fstat, |status| [word(file), status, 0, 0, 0, 0])
}

/// Whether a path of the program's, as `openat` takes it, names a pipe.
pub(crate) fn is_pipe(folder: usize, path: usize) -> bool {
    status_at(folder, path, 0).is_ok_and(|status| status.st_mode & libc::S_IFMT == libc::S_IFIFO)
}

fn status_at(folder: usize, path: usize, flags: i32) -> Result<libc::stat, Errno> {
    status_by(libc::SYS_newfstatat, |status| [folder, path, status, word(flags), 0, 0])
}

fn status_by(number: libc::c_long, arguments: impl FnOnce(usize) -> [usize; 6]) -> Result<libc::stat, Errno> {
    let mut status = MaybeUninit::<libc::stat>::zeroed();
    // SAFETY: the kernel reads the path, if it is one, and writes a whole `stat`.
    unsafe { system_call(number, arguments(status.as_mut_ptr().expose_provenance())) }?;
    // SAFETY: as above.
    Ok(unsafe { status.assume_init() })
}

/// The room that is left in the sandbox, which all its overlays share.
pub(crate) fn room() -> Option<libc::statfs> {
    [c"/dev/shm", c"/tmp", c"."]
        .into_iter()
        .map(file_system)
        .find(|status| status.f_type == libc::OVERLAYFS_SUPER_MAGIC && status.f_files > 0)
}

fn file_system(path: &CStr) -> libc::statfs {
    let mut status = MaybeUninit::<libc::statfs>::zeroed();
    let arguments = [path.as_ptr().expose_provenance(), status.as_mut_ptr().expose_provenance(), 0, 0, 0, 0];
    // SAFETY: the kernel reads the path and writes at most a `statfs`.
    let _ = unsafe { system_call(libc::SYS_statfs, arguments) };
    // SAFETY: zeros are valid too.
    unsafe { status.assume_init() }
}

/// The flags that it was opened with, for `open`.
pub(crate) fn flags(file: i32) -> Result<i32, Errno> {
    let get = |command| make(libc::SYS_fcntl, &[Number(word(file)), Number(word(command))]).map(descriptor);
    Ok(get(libc::F_GETFL)? | if get(libc::F_GETFD)? & libc::FD_CLOEXEC == 0 { 0 } else { libc::O_CLOEXEC })
}

/// Makes `old` a descriptor of `new`, at the offset that it had.
pub(crate) fn replace(old: i32, new: &File) -> Result<(), Errno> {
    let seek = |file, offset, whence| make(libc::SYS_lseek, &[Number(word(file)), Number(offset), Number(word(whence))]);
    // A descriptor of a path has no offset.
    let _ = seek(old, 0, libc::SEEK_CUR).and_then(|offset| seek(new.0, offset, libc::SEEK_SET));
    make(libc::SYS_dup3, &[Number(word(new.0)), Number(word(old)), Number(word(flags(old)? & libc::O_CLOEXEC))]).map(drop)
}

/// Appends all of one file to another.
pub(crate) fn copy(from: &File, to: &File) -> Result<(), Errno> {
    while make(libc::SYS_sendfile, &[Number(word(to.0)), Number(word(from.0)), Number(0), Number(1 << 30)])? > 0 {}
    Ok(())
}

/// The names in a folder.
pub(crate) fn names(folder: &CStr) -> Result<Vec<CString>, Errno> {
    /// Where an entry has its length, and its name.
    const LENGTH: usize = 16;
    const NAME: usize = 19;
    let (folder, mut names, mut buffer) = (open(folder, libc::O_DIRECTORY, 0)?, Vec::new(), alloc::vec![0_u8; 4096]);
    loop {
        let arguments = [word(folder.0), buffer.as_mut_ptr().expose_provenance(), buffer.len(), 0, 0, 0];
        // SAFETY: the kernel writes at most the length given.
        let mut rest = match unsafe { system_call(libc::SYS_getdents64, arguments) }? {
            0 => return Ok(names),
            length => &buffer[..length],
        };
        while let Some(&[low, high]) = rest.get(LENGTH..LENGTH + 2) {
            names.extend(CStr::from_bytes_until_nul(&rest[NAME..]).ok().filter(|name| ![c".", c".."].contains(name)).map(CString::from));
            rest = &rest[usize::from(u16::from_ne_bytes([low, high]))..];
        }
    }
}

pub(crate) fn enter(folder: &CStr) -> Result<(), Errno> {
    make(libc::SYS_chdir, &[Path(folder)]).map(drop)
}

pub(crate) fn rename(from: &CStr, to: &CStr, flags: usize) -> Result<(), Errno> {
    make(libc::SYS_renameat2, &[Number(HERE), Path(from), Number(HERE), Path(to), Number(flags)]).map(drop)
}

pub(crate) fn make_folder(path: &CStr) -> Result<(), Errno> {
    make(libc::SYS_mkdir, &[Path(path), Number(0o700)]).map(drop)
}

/// Makes a symbolic link that leads where another one does.
pub(crate) fn copy_link(from: &CStr, to: &CStr) -> Result<(), Errno> {
    let mut target = alloc::vec![0_u8; libc::PATH_MAX as usize + 1];
    let arguments = [from.as_ptr().expose_provenance(), target.as_mut_ptr().expose_provenance(), target.len() - 1, 0, 0, 0];
    // SAFETY: the kernel reads the path and writes at most the length given.
    unsafe { system_call(libc::SYS_readlink, arguments) }?;
    make(libc::SYS_symlink, &[Path(CStr::from_bytes_until_nul(&target).unwrap_or_default()), Path(to)]).map(drop)
}

/// Gives a file or a folder this mode and these times.
pub(crate) fn make_like(path: &CStr, like: &libc::stat) -> Result<(), Errno> {
    let times = [like.st_atime, like.st_atime_nsec, like.st_mtime, like.st_mtime_nsec];
    make(libc::SYS_utimensat, &[Number(HERE), Path(path), Number(times.as_ptr().expose_provenance())])?;
    make(libc::SYS_chmod, &[Path(path), Number(like.st_mode as usize)]).map(drop)
}

/// Removes a file or an empty folder.
pub(crate) fn remove(path: &CStr) -> Result<(), Errno> {
    make(libc::SYS_unlink, &[Path(path)]).or_else(|_| make(libc::SYS_rmdir, &[Path(path)])).map(drop)
}

/// Makes the file that binding a Unix socket would make.
pub(crate) fn make_socket(path: &CStr) -> Result<(), Errno> {
    make(libc::SYS_mknod, &[Path(path), Number((libc::S_IFSOCK | 0o777) as usize)]).map(drop)
}

/// Makes or replaces a file, a folder or a symbolic link, as its mode says.
pub(crate) fn put(path: &CStr, mode: u32, [user, group]: [u32; 2], content: &[u8]) -> Result<(), Errno> {
    match mode & libc::S_IFMT {
        libc::S_IFDIR => make_folder(path)?,
        libc::S_IFLNK => return make(libc::SYS_symlink, &[Path(&CString::new(content).unwrap_or_default()), Path(path)]).map(drop),
        _ => call::write(open(path, libc::O_WRONLY | libc::O_CREAT | libc::O_TRUNC, 0o600)?.0, content),
    }
    make(libc::SYS_chmod, &[Path(path), Number(mode as usize)])?;
    make(libc::SYS_chown, &[Path(path), Number(user as usize), Number(group as usize)]).map(drop)
}
