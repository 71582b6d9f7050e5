//! Remembers which `ld` clang finds. To ask it for each link would take as long as compiling a small file.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use super::SEARCH_VARIABLE;
use crate::cache::Cache;

/// How the options begin that have no say in where clang looks for programs.
const UNRELATED: [&str; 14] = ["-D", "-I", "-L", "-O", "-U", "-W", "-f", "-l", "-o", "-pthread", "-rdynamic", "-shared", "-std=", "-w"];

/// The `ld` of a call with these expanded arguments, unless they could choose another. The answer is kept in `folder`, until a folder of
/// the search changes.
pub(super) fn find(compiler: &Path, arguments: &[OsString], folder: &Path) -> Option<PathBuf> {
    let is_unrelated = |word: &str| !word.starts_with('-') || word == "-g" || UNRELATED.iter().any(|start| word.starts_with(start));
    if !arguments.iter().all(|argument| argument.to_str().is_some_and(is_unrelated)) {
        return None;
    }
    let real = fs::canonicalize(compiler).ok()?;
    let lists = [SEARCH_VARIABLE, "PATH"].map(|name| env::var_os(name).unwrap_or_default());
    let beside = [compiler, &real].into_iter().flat_map(|path| path.ancestors().take(2)).map(Path::to_owned);
    let times: Vec<_> = lists.iter().flat_map(env::split_paths).chain(beside).map(|path| path.metadata().ok()?.modified().ok()).collect();
    let entry = Cache::open(folder.to_owned()).entry(&[format!("{compiler:?} {lists:?} {times:?}").as_bytes()]);
    let ask = || Command::new(compiler).arg("-print-prog-name=ld").output().ok().filter(|answer| answer.status.success());
    let answer = entry.read().or_else(|| ask().map(|answer| answer.stdout).inspect(|answer| entry.write(answer)))?;
    Some(PathBuf::from(str::from_utf8(&answer).ok()?.trim_end())).filter(|path| path.is_absolute() && path.is_file())
}
