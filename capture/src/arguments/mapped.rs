//! Marks the bitcode of a call that maps its paths, as reproducible builds do.
//!
//! The passes then name its source as `-ffile-prefix-map` does. So the keys of its `static` functions are the same in any folder.
//! Unmarked bitcode keeps the keys that stored profiles and plans have for it. Each mark is a flag of the module, without effect on ELF.

use std::ffi::OsString;

/// It says that the debug information has the name.
const MARK: &str = "-target-sdk-version=1";
/// It has the maps themselves, a line each. Ubuntu gives the debug information another path, with the package's revision in it.
const MAPS: &str = "-darwin-target-variant-triple";

/// What to add to a call.
pub(crate) fn additions(arguments: &[OsString]) -> Vec<String> {
    let values = |option| Vec::from_iter(arguments.iter().filter_map(|argument| argument.to_str()?.strip_prefix(option)));
    let marks = match (values("-ffile-prefix-map="), values("-fdebug-prefix-map=")) {
        (maps, _) if maps.is_empty() => Vec::new(),
        (_, others) if others.is_empty() => vec![MARK.to_owned()],
        (maps, _) => vec![MAPS.to_owned(), maps.join("\n")],
    };
    marks.into_iter().flat_map(|mark| ["-Xclang".to_owned(), mark]).collect()
}
