//! Marks the bitcode of a call that maps its paths, as reproducible builds do.
//!
//! The passes then name its source as the debug information does. So the keys of its `static` functions are the same in any folder.
//! Unmarked bitcode keeps the keys that stored profiles and plans have for it.

use std::ffi::OsString;

/// It becomes a flag of the module, which has no effect on an ELF object.
const MARK: &str = "-target-sdk-version=1";

/// What to add to a call.
pub(crate) fn additions(arguments: &[OsString]) -> Vec<&'static str> {
    let maps = |argument: &OsString| argument.as_encoded_bytes().starts_with(b"-ffile-prefix-map=");
    if arguments.iter().any(maps) { vec!["-Xclang", MARK] } else { Vec::new() }
}
