//! Files by their paths.

use alloc::ffi::CString;
use alloc::vec::Vec;

use super::call::{self, system_call};
use super::guarded;

const LONGEST: usize = 4096;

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

/// The path of an open file, or with `AT_FDCWD` of the working directory.
pub(crate) fn of_descriptor(file: i32) -> Option<Vec<u8>> {
    let link = if file == libc::AT_FDCWD { "/proc/self/cwd\0".into() } else { alloc::format!("/proc/self/fd/{file}\0") };
    let mut text = alloc::vec![0_u8; LONGEST];
    let arguments = [link.as_ptr().expose_provenance(), text.as_mut_ptr().expose_provenance(), text.len(), 0, 0, 0];
    // SAFETY: the kernel reads the path and writes at most the length given.
    let length = unsafe { system_call(libc::SYS_readlink, arguments) }.ok()?;
    Some(text[..length].to_vec())
}
