//! Makes clang keep `no_sanitize("thread")` in the bitcode of an unsanitized build.
//!
//! clang marks such functions only if it is to emit sanitizer metadata. So we ask for metadata, with a list that exempts every function:
//! the marks stay, and the machine code is the same. Both arguments are left out when a command is read back, so they are no part of the
//! identity of a build.

use std::ffi::{OsStr, OsString};
use std::path::Path;

/// The argument of `clang -cc1` that has the functions marked.
pub(crate) const MARK: &str = "-fexperimental-sanitize-metadata=atomics";
const METADATA: &str = "-fexperimental-sanitize-metadata";
const IGNORE: &str = "-fexperimental-sanitize-metadata-ignorelist=";
/// The list, within our own include folder.
pub(crate) const LIST: &str = "atomfix/metadata.ignorelist";

/// What to add to a call, given the folder with the list. Nothing if the user asks for metadata.
pub(crate) fn additions(arguments: &[OsString], folder: &Path) -> Vec<OsString> {
    if arguments.iter().any(|argument| argument.as_encoded_bytes().starts_with(METADATA.as_bytes())) {
        return Vec::new();
    }
    let ignore = [OsStr::new(IGNORE), folder.join(LIST).as_os_str()].join(OsStr::new(""));
    vec!["-Xclang".into(), MARK.into(), "-Xclang".into(), ignore]
}

/// Takes what [`additions`] added out of a stored command.
pub(crate) fn forget(command: &mut Vec<String>) {
    if let Some(at) = command.windows(2).position(|two| two[0] == MARK && two[1].starts_with(IGNORE) && two[1].ends_with(LIST)) {
        command.drain(at..at + 2);
    }
}
