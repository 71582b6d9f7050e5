//! The inputs and temporary files of a second link.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::members::{self, Member};
use super::toolchain::{self, Tool};
use super::{CaptureError, command, own_functions};

/// A path in a folder of its own, which is made. The name may be a path, as that of a thin archive's member is; only its end counts.
pub(super) fn fresh(folder: &Path, own: &str, name: &str) -> Result<PathBuf, CaptureError> {
    let folder = folder.join(own);
    fs::create_dir_all(&folder).map_err(|source| CaptureError::Write { path: folder.clone(), source })?;
    Ok(folder.join(Path::new(name).file_name().unwrap_or(OsStr::new("unnamed.o"))))
}

pub(super) fn read(path: &Path) -> Result<Vec<u8>, CaptureError> {
    fs::read(path).map_err(|source| CaptureError::Read { path: path.to_owned(), source })
}

/// As much of a file as an ELF header takes.
pub(super) fn head(path: &Path) -> Option<[u8; 64]> {
    let mut head = [0; 64];
    fs::File::open(path).ok()?.read_exact(&mut head).ok().map(|()| head)
}

/// The members of the archive at `path`, which has this content.
pub(super) fn members_of(path: &Path, content: &[u8]) -> Result<Vec<Member>, CaptureError> {
    members::read(path, content).map_err(|why| CaptureError::DamagedInput { origin: path.display().to_string(), why })
}

/// The objects of runtime archives, as files, without the weak definitions that would replace the program's `own`.
pub(super) fn unpack(archives: &[PathBuf], own: &BTreeSet<String>, folder: &Path) -> Result<Vec<PathBuf>, CaptureError> {
    let mut objects = Vec::new();
    for path in archives {
        for member in members_of(path, &read(path)?)? {
            let content = own_functions::yield_to(&member.content, own)
                .map_err(|error| CaptureError::DamagedInput { origin: path.display().to_string(), why: error.to_string() })?;
            let object = fresh(folder, &format!("runtime{}", objects.len()), &member.name)?;
            store(&object, &content)?;
            objects.push(object);
        }
    }
    Ok(objects)
}

pub(super) fn store(path: &Path, content: &[u8]) -> Result<(), CaptureError> {
    fs::write(path, content).map_err(|source| CaptureError::Write { path: path.to_owned(), source })
}

/// Builds an archive of members in their order, names repeated where they were.
pub(super) fn archive(path: &Path, members: &[PathBuf], origin: &str) -> Result<(), CaptureError> {
    command::run(Command::new(toolchain::find(Tool::Ar)?).arg("qcs").arg(path).args(members), "llvm-ar", origin)
}

pub(super) fn temporary() -> Result<tempfile::TempDir, CaptureError> {
    tempfile::tempdir().map_err(|source| CaptureError::Write { path: std::env::temp_dir(), source })
}
