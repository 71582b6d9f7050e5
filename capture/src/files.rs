//! The temporary files of a second link.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::toolchain::{self, Tool};
use super::{CaptureError, command};

/// A path in a folder of its own, which is made. The name may be a path, as that of a thin archive's member is; only its end counts.
pub(super) fn fresh(folder: &Path, own: &str, name: &str) -> Result<PathBuf, CaptureError> {
    let folder = folder.join(own);
    fs::create_dir_all(&folder).map_err(|source| CaptureError::Write { path: folder.clone(), source })?;
    Ok(folder.join(Path::new(name).file_name().unwrap_or(OsStr::new("unnamed.o"))))
}

pub(super) fn store(path: &Path, content: &[u8]) -> Result<(), CaptureError> {
    fs::write(path, content).map_err(|source| CaptureError::Write { path: path.to_owned(), source })
}

/// Builds an archive of members in their order, names repeated where they were.
pub(super) fn archive(path: &Path, members: &[PathBuf], origin: &str) -> Result<(), CaptureError> {
    let ar = toolchain::find(Tool::Ar)?;
    command::run(Command::new(&ar).arg("qcS").arg(path).args(members), "llvm-ar", origin)?;
    command::run(Command::new(&ar).arg("s").arg(path), "llvm-ar", origin)
}
