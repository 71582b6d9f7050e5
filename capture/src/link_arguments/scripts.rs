//! Notices changes of the files that a link names in its options, such as version scripts. Each relink reads them again.
//!
//! The section has the hash of each on a line, in the order of the arguments. Not seen: files that these name in turn.

use std::fs;
use std::path::PathBuf;

use super::{LONG, long_name};
use crate::record::LinkRecord;

pub(crate) const SECTION: &str = ".atomfix.scripts";

/// The content of the section; empty if there are no such files.
pub(crate) fn noted(record: &LinkRecord) -> String {
    hashes(record).map(|(_, hash)| hash.unwrap_or_default() + "\n").collect()
}

/// Those that are no longer as the section has them. The linker reports one that is gone.
pub(crate) fn changed(record: &LinkRecord, section: &[u8]) -> Vec<PathBuf> {
    let pairs = section.split(|&byte| byte == b'\n').zip(hashes(record));
    let differing = pairs.filter(|(then, (_, now))| !then.is_empty() && now.as_ref().is_some_and(|now| now.as_bytes() != *then));
    differing.map(|(_, (path, _))| path).collect()
}

fn hashes(record: &LinkRecord) -> impl Iterator<Item = (PathBuf, Option<String>)> {
    named(&record.arguments).into_iter().map(|path| {
        // A pipe can be read only once.
        let content = Some(record.absolute(&path)).filter(|file| file.is_file()).and_then(|file| fs::read(file).ok());
        (path, content.map(|content| blake3::hash(&content).to_hex().to_string()))
    })
}

/// The files that options name for the linker to read: scripts, and lists of symbols.
fn named(arguments: &[String]) -> Vec<PathBuf> {
    const READ: [&str; 11] = [
        "T",
        "dT",
        "script",
        "default-script",
        "version-script",
        "dynamic-list",
        "export-dynamic-symbol-list",
        "retain-symbols-file",
        "just-symbols",
        "symbol-ordering-file",
        "call-graph-ordering-file",
    ];
    let file = |(at, argument): (usize, &String)| {
        let option = long_name(argument)?;
        match option.split_once('=') {
            Some((name, file)) => READ.contains(&name).then(|| file.into()),
            None if READ.contains(&option) => arguments.get(at + 1).map(PathBuf::from),
            None => option.strip_prefix('T').filter(|_| !LONG.contains(&option)).map(PathBuf::from),
        }
    };
    arguments.iter().enumerate().filter_map(file).collect()
}
