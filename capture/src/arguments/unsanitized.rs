//! Makes clang keep `no_sanitize("thread")` in the bitcode of an unsanitized build.
//!
//! clang marks such functions only when it emits sanitizer metadata. So we add two arguments: one requests metadata, and the other names an
//! ignore list that exempts every function. The marks stay, and the machine code is unchanged. Both are dropped when a stored command is
//! read back, so they do not affect the build's identity. clang stores its arguments in the object, so the list is passed as a file
//! descriptor, whose path does not depend on where atomfix is installed.

use std::ffi::OsString;
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::path::Path;

use rustix::io::{FdFlags, fcntl_dupfd_cloexec, fcntl_setfd};

/// The argument of `clang -cc1` that has the functions marked.
pub(crate) const MARK: &str = "-fexperimental-sanitize-metadata=atomics";
const METADATA: &str = "-fexperimental-sanitize-metadata";
const IGNORE: &str = "-fexperimental-sanitize-metadata-ignorelist=/proc/self/fd/";
/// Above those that a shell or `make` hands down.
const DESCRIPTOR: RawFd = 50;
/// The list, within our own include folder.
pub(crate) const LIST: &str = "atomfix/metadata.ignorelist";

/// Opens the list so that clang inherits it.
pub(crate) fn open(list: &Path) -> io::Result<OwnedFd> {
    let list = fcntl_dupfd_cloexec(File::open(list)?, DESCRIPTOR)?;
    fcntl_setfd(&list, FdFlags::empty())?;
    Ok(list)
}

/// What to add to a call while the list is open. Nothing if the user asks for metadata.
pub(crate) fn additions(arguments: &[OsString], list: &OwnedFd) -> Vec<OsString> {
    if arguments.iter().any(|argument| argument.as_encoded_bytes().starts_with(METADATA.as_bytes())) {
        return Vec::new();
    }
    vec!["-Xclang".into(), MARK.into(), "-Xclang".into(), format!("{IGNORE}{}", list.as_raw_fd()).into()]
}

/// Takes what [`additions`] added out of a stored command.
pub(crate) fn forget(command: &mut Vec<String>) {
    if let Some(at) = command.windows(2).position(|two| two[0] == MARK && two[1].starts_with(IGNORE)) {
        command.drain(at..at + 2);
    }
}
