//! Emulates `rename` by copying and deleting where the sandbox's overlay file system refuses it: between two overlays, and when an
//! unprivileged user renames a directory that existed before the execution.
//!
//! Not handled: open descriptors still refer to the old file, and `RENAME_EXCHANGE` fails.

use alloc::ffi::CString;
use core::ffi::CStr;

use crate::engine::kernel::call::Call;
use crate::sys::call::{Errno, descriptor, word};
use crate::sys::{file, path};

/// The result of the call, if it is a `rename` that can be made piece by piece.
pub(super) fn rename(call: &Call) -> Option<Result<(), Errno>> {
    let here = word(libc::AT_FDCWD);
    let [from_folder, from, to_folder, to, flags] = match (call.number, call.arguments) {
        (libc::SYS_rename, [from, to, ..]) => [here, from, here, to, 0],
        (libc::SYS_renameat, [from_folder, from, to_folder, to, ..]) => [from_folder, from, to_folder, to, 0],
        (libc::SYS_renameat2, [rest @ .., flags, _]) if flags & !(libc::RENAME_NOREPLACE as usize) == 0 => {
            [rest[0], rest[1], rest[2], rest[3], flags]
        }
        _ => return None,
    };
    let (from, to) = (path::absolute(descriptor(from_folder), &path::at(from))?, path::absolute(descriptor(to_folder), &path::at(to))?);
    if let Err(error) = file::status(&from) {
        return Some(Err(error));
    }
    // The last step is a real `rename`, which has the kernel's rules for what it replaces.
    let name = to.as_bytes().iter().rposition(|&byte| byte != b'/')?;
    let folder = to.as_bytes()[..name].iter().rposition(|&byte| byte == b'/')?;
    let beside = joined(&to.as_bytes()[..folder], c".atomfix-move");
    carry(&from, &beside).ok()?;
    match file::rename(&beside, &to, flags) {
        Ok(()) => Some(Ok(())),
        Err(error) => carry(&beside, &from).ok().map(|()| Err(error)),
    }
}

fn joined(folder: &[u8], name: &CStr) -> CString {
    CString::new([folder, b"/", name.to_bytes()].concat()).unwrap_or_default()
}

/// Moves a file or a tree to a name that is free.
fn carry(from: &CStr, to: &CStr) -> Result<(), Errno> {
    match file::rename(from, to, 0) {
        Err(Errno(libc::EXDEV)) => {}
        result => return result,
    }
    let status = file::status(from)?;
    match status.st_mode & libc::S_IFMT {
        libc::S_IFLNK => return file::copy_link(from, to).and_then(|()| file::remove(from)),
        libc::S_IFREG => file::copy(&file::open(from, libc::O_RDONLY, 0)?, &file::open(to, libc::O_WRONLY | libc::O_CREAT, 0o600)?)?,
        libc::S_IFDIR => {
            file::make_folder(to)?;
            file::names(from)?.iter().try_for_each(|name| carry(&joined(from.to_bytes(), name), &joined(to.to_bytes(), name)))?;
        }
        _ => return Err(Errno(libc::EXDEV)),
    }
    file::make_like(to, &status).and_then(|()| file::remove(from))
}
