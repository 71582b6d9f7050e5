//! The few lines of C that shared libraries need beside a runtime, compiled when a build is linked.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::runtime::Runtime;
use crate::base::error::Failure;

/// Functions of the C++ libraries that wait where a hardened library's runtime cannot see it.
pub(super) const UNSEEN_WAITS: [&str; 6] = [
    "_ZNSt6thread4joinEv",
    "_ZNSt28__atomic_futex_unsigned_base19_M_futex_wait_untilEPjjbNSt6chrono8durationIlSt5ratioILl1ELl1EEEENS2_IlS3_ILl1ELl1000000000EEEE",
    "_ZNSt28__atomic_futex_unsigned_base26_M_futex_wait_until_steadyEPjjbNSt6chrono8durationIlSt5ratioILl1ELl1EEEENS2_IlS3_ILl1ELl1000000000EEEE",
    "_ZNSt3__16thread4joinEv",
    "_ZNSt3__117__assoc_sub_state4waitEv",
    "_ZNSt3__117__assoc_sub_state10__sub_waitERNS_11unique_lockINS_5mutexEEE",
];

/// Compiles a text, and returns the link arguments that put its `__wrap_` functions in place.
fn linked(text: &str, object: &Path) -> Result<Vec<String>, Failure> {
    capture::compile_c(text, &["-c".as_ref()], object)?;
    let wrapped = text.split("__wrap_").skip(1).filter_map(|rest| rest.split_once('('));
    Ok(wrapped.map(|(name, _)| format!("--wrap={name}")).chain([object.display().to_string()]).collect())
}

/// Link arguments for a hardened library.
pub(super) fn hardened_library(scratch: &Path) -> Result<Vec<String>, Failure> {
    linked(include_str!("support/hardened_library.c"), &scratch.join("library.o"))
}

/// Link arguments with which `dlopen` of an original opens its replacement.
pub(super) fn plugins<'p>(replaced: impl Iterator<Item = [&'p Path; 2]>, scratch: &Path) -> Result<Vec<String>, Failure> {
    let literal = |path: &Path| path.as_os_str().as_encoded_bytes().iter().map(|byte| format!("\\{byte:03o}")).collect::<String>();
    let table: String = replaced.flatten().map(|path| format!("\"{}\", ", literal(path))).collect();
    linked(
        &format!("static const char *const plugins[] = {{{table}0}};\n{}", include_str!("support/plugins.c")),
        &scratch.join("plugins.o"),
    )
}

/// A library of hooks that do nothing.
pub(super) fn no_recorder(folder: &Path) -> Result<PathBuf, Failure> {
    let library = folder.join("libatomfix-no-recorder.so");
    capture::compile_c(include_str!("support/no_recorder.c"), &["-shared".as_ref()], &library)?;
    Ok(library)
}

/// The recorder as a library to preload into a host that was not built with atomfix.
pub(crate) fn preloaded_recorder(folder: &Path) -> Result<PathBuf, Failure> {
    let (archive, library) = (Runtime::Record.unpack(folder)?, folder.join("libatomfix-recorder.so"));
    let options = ["-shared", "-Wl,-Bsymbolic,-z,now,--whole-archive"].map(OsStr::new);
    capture::compile_c("", &[&options[..], &[archive.as_os_str(), "-Wl,--no-whole-archive".as_ref()]].concat(), &library)?;
    Ok(library)
}
