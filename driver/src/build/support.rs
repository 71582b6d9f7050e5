//! The few lines of C that shared libraries need beside a runtime, compiled when a build is linked.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::runtime::Runtime;
use crate::base::error::Failure;

/// Compiles a text, and returns the link arguments that put its `__wrap_` functions in place.
fn linked(text: &str, object: &Path) -> Result<Vec<String>, Failure> {
    capture::compile_c(text, &["-c".as_ref()], object)?;
    let wrapped = text.split("__wrap_").skip(1).filter_map(|rest| rest.split_once('('));
    Ok(wrapped.map(|(name, _)| format!("--wrap={name}")).chain([object.display().to_string()]).collect())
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
