//! Files by their paths.

use alloc::ffi::CString;
use alloc::vec::Vec;
use core::ffi::CStr;

use super::call::{self, Errno, system_call, word};
use super::guarded;

const LONGEST: usize = 4096;

/// A file's device and number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Inode(u64, u64);

/// A file of any type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct File {
    pub(crate) inode: Inode,
    /// Whether it is a symbolic link, or a regular file that is not empty.
    pub(crate) has_contents: bool,
}

/// The path that the program has at an address, as far as there is memory.
pub(crate) fn at(address: usize) -> Vec<u8> {
    (address..).take(if address == 0 { 0 } else { LONGEST }).map_while(guarded::byte).take_while(|&byte| byte != 0).collect()
}

/// A path as `openat` takes it, in a form that holds in any folder.
pub(crate) fn absolute(folder: i32, path: &[u8]) -> Option<CString> {
    if *path.first()? == b'/' {
        return CString::new(path).ok();
    }
    CString::new([&of_descriptor(folder)?[..], b"/", path].concat()).ok()
}

/// The absolute path of a readable file, without symbolic links.
pub(crate) fn resolved(path: &[u8]) -> Option<Vec<u8>> {
    let file = call::open(&CString::new(path).ok()?).ok()?;
    let resolved = of_descriptor(file);
    call::close(file);
    resolved
}

fn of_descriptor(file: i32) -> Option<Vec<u8>> {
    let link = if file == libc::AT_FDCWD { "/proc/self/cwd\0".into() } else { alloc::format!("/proc/self/fd/{file}\0") };
    let mut text = alloc::vec![0_u8; LONGEST];
    let arguments = [link.as_ptr().expose_provenance(), text.as_mut_ptr().expose_provenance(), text.len(), 0, 0, 0];
    // SAFETY: the kernel reads the path and writes at most the length given.
    let length = unsafe { system_call(libc::SYS_readlink, arguments) }.ok()?;
    Some(text[..length].to_vec())
}

/// The file with this name; a symbolic link is not followed.
pub(crate) fn entry(path: &CStr) -> Result<File, Errno> {
    status(path, libc::AT_SYMLINK_NOFOLLOW)
}

/// The file that opening this name reaches.
pub(crate) fn target(path: &CStr) -> Result<File, Errno> {
    status(path, 0)
}

fn status(path: &CStr, flags: i32) -> Result<File, Errno> {
    let mut stat = core::mem::MaybeUninit::<libc::stat>::zeroed();
    let arguments = [word(libc::AT_FDCWD), path.as_ptr().expose_provenance(), stat.as_mut_ptr().expose_provenance(), word(flags), 0, 0];
    // SAFETY: the kernel reads the path and writes a whole `stat`.
    unsafe { system_call(libc::SYS_newfstatat, arguments) }?;
    // SAFETY: as above.
    let stat = unsafe { stat.assume_init() };
    let has_contents = matches!(stat.st_mode & libc::S_IFMT, libc::S_IFREG | libc::S_IFLNK) && stat.st_size > 0;
    Ok(File { inode: Inode(stat.st_dev, stat.st_ino), has_contents })
}

/// Removes a file or an empty folder, if that is possible.
pub(crate) fn remove(path: &CStr) {
    // SAFETY: the kernel reads the path.
    let unlink =
        |flags| unsafe { system_call(libc::SYS_unlinkat, [word(libc::AT_FDCWD), path.as_ptr().expose_provenance(), flags, 0, 0, 0]) };
    let _ = unlink(0).or_else(|_| unlink(word(libc::AT_REMOVEDIR)));
}
