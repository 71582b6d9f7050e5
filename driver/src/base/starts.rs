//! Adjusts the environment in which a user's program starts, for example by preloading a library.

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use explorer::expectations::{ENV_MUST_NOT_PRINT, ENV_MUST_PRINT, ENV_SKIPS_BY, ENV_TAP};
use explorer::runner::surroundings::Surroundings;

/// The variables that preload a library, each with the entry that it needs. The loader would split a path that has a space.
pub(crate) fn preload_entries(library: &Path) -> impl Iterator<Item = (&'static str, &OsStr)> {
    let split = library.parent().zip(library.file_name()).filter(|_| library.as_os_str().as_bytes().contains(&b' '));
    let folder = split.map(|(folder, _)| ("LD_LIBRARY_PATH", folder.as_os_str()));
    folder.into_iter().chain([("LD_PRELOAD", split.map_or(library.as_os_str(), |(_, name)| name))])
}

/// The same surroundings with a further library in all processes.
pub(crate) fn preloading(old: &Surroundings, library: &Path) -> Surroundings {
    let mut new = old.clone();
    for (name, entry) in preload_entries(library) {
        let old = old.variable(name).filter(|old| !old.is_empty());
        new.variables.push((name.into(), old.map_or_else(|| entry.to_owned(), |old| OsString::from_iter([entry, ":".as_ref(), &old]))));
    }
    new
}

/// What the processes of a script do not pass on: our library, the shell's own variables, and what a suite expects of the script's output.
const NOT_INHERITED: [&str; 10] =
    ["LD_PRELOAD", sandbox::protocol::ENV_INSIDE, "_", "SHLVL", "PWD", "OLDPWD", ENV_MUST_PRINT, ENV_MUST_NOT_PRINT, ENV_SKIPS_BY, ENV_TAP];

/// The name and the value of an entry of such a process's environment, unless this process has the same.
pub(crate) fn new_variable(entry: &[u8]) -> Option<(OsString, OsString)> {
    let mut parts = entry.splitn(2, |&byte| byte == b'=').map(OsStr::from_bytes);
    let (name, value) = (parts.next()?, parts.next()?);
    let is_new = std::env::var_os(name).as_deref() != Some(value) && NOT_INHERITED.iter().all(|other| name != *other);
    is_new.then(|| (name.to_owned(), value.to_owned()))
}

/// The recording of a server's clients, if its arguments name one. Only the gate can run it with those.
pub(crate) fn recording(arguments: &[OsString]) -> Option<&Path> {
    Some(OsStr::from_bytes(arguments.last()?.as_bytes().strip_prefix(traffic::recording::ARGUMENT.as_bytes())?).as_ref())
}

/// A test's own arguments, without a request to overlap two of its calls.
pub(crate) fn without_overlap(arguments: &[OsString]) -> &[OsString] {
    let is_request = |last: &OsString| last.as_bytes().starts_with(model::overlap::ARGUMENT.as_bytes());
    arguments.split_last().filter(|(last, _)| is_request(last)).map_or(arguments, |(_, own)| own)
}
