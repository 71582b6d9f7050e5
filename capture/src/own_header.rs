//! Lets `atomfix cc` find `<atomfix/test.h>` under any prefix.
//!
//! The include folder is added only to a call that includes the header and would not find it. That is because compiler arguments are
//! embedded in the object, so an extra one changes the build's identity, to which stored plans and schedules are tied. The scan for
//! includes does not evaluate conditionals or follow `#include MACRO`.

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::{env, fs};

use super::arguments::is_compiled;

const HEADER: &str = "atomfix/test.h";
const SEARCHED_ANYWAY: [&str; 2] = ["/usr/include", "/usr/local/include"];

/// The folder that a call lacks, if any. Response files are already expanded.
pub(super) fn missing_folder(arguments: &[OsString]) -> Option<PathBuf> {
    let own = folder_with(HEADER)?;
    (!SEARCHED_ANYWAY.iter().any(|folder| own == Path::new(folder)) && is_lacking(arguments)).then_some(own)
}

/// Our own include folder, if it has this file.
pub(super) fn folder_with(file: &str) -> Option<PathBuf> {
    let program = env::current_exe().ok()?;
    // An installation has the program in PREFIX/bin, a checkout in target/PROFILE.
    program.ancestors().skip(2).take(2).map(|top| top.join("include")).find(|folder| folder.join(file).is_file())
}

/// Follows the includes of the sources through the folders that the user names.
fn is_lacking(arguments: &[OsString]) -> bool {
    let mut folders: Vec<PathBuf> =
        ["-I", "-iquote", "-isystem", "-idirafter"].iter().flat_map(|option| values(arguments, option)).collect();
    for list in ["CPATH", "C_INCLUDE_PATH", "CPLUS_INCLUDE_PATH"].into_iter().filter_map(env::var_os) {
        folders.extend(env::split_paths(&list));
    }
    if folders.iter().any(|folder| folder.join(HEADER).is_file()) {
        return false;
    }
    let sources = arguments.iter().filter(|argument| is_compiled(argument, None)).map(PathBuf::from);
    let (mut todo, mut seen): (Vec<PathBuf>, _) = (sources.chain(values(arguments, "-include")).collect(), BTreeSet::new());
    while let Some(file) = todo.pop() {
        if file == Path::new(HEADER) {
            return true;
        }
        if !file.is_file() || !seen.insert(file.canonicalize().ok()) {
            continue;
        }
        for name in String::from_utf8_lossy(&fs::read(&file).unwrap_or_default()).lines().filter_map(included) {
            let mut places = file.parent().into_iter().chain(folders.iter().map(PathBuf::as_path)).map(|folder| folder.join(name));
            todo.extend(places.find(|path| path.is_file()).or_else(|| (name == HEADER).then(|| HEADER.into())));
        }
    }
    false
}

/// The values of an option, joined to it or not.
fn values(arguments: &[OsString], option: &str) -> Vec<PathBuf> {
    let value = |(at, argument): (usize, &OsString)| match argument.as_bytes().strip_prefix(option.as_bytes())? {
        b"" => arguments.get(at + 1).map(PathBuf::from),
        joined => Some(OsStr::from_bytes(joined).into()),
    };
    arguments.iter().enumerate().filter_map(value).collect()
}

fn included(line: &str) -> Option<&str> {
    let directive = line.trim_start_matches([' ', '\t', '\u{feff}']).strip_prefix('#')?.trim_start();
    directive.strip_prefix("include")?.trim_start().strip_prefix(['<', '"'])?.split(['>', '"']).next()
}
