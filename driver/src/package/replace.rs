//! Replaces files, all or none. Each keeps its mode, owner, times, extended attributes and hard links.
//!
//! They are prepared outside of their tree, so a command that is killed leaves nothing there. A file on another file system has to be
//! prepared beside its name, and the next command removes what is left of that.

use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::base::error::Failure;
use crate::project::cannot_write;

const PREFIX: &str = ".atomfix-";

/// The new content of one file.
pub(super) struct Replacement {
    pub(super) content: PathBuf,
    /// All names of the file. There is at least one.
    pub(super) names: Vec<PathBuf>,
}

/// A name, with a temporary folder that has the `new` file and a link to the `old` one.
struct Prepared<'r> {
    name: &'r Path,
    folder: tempfile::TempDir,
}

impl<'r> Prepared<'r> {
    fn within(parent: &Path, name: &'r Path) -> io::Result<Self> {
        let folder = tempfile::Builder::new().prefix(PREFIX).permissions(PermissionsExt::from_mode(0o700)).tempdir_in(parent)?;
        fs::hard_link(name, folder.path().join("old")).map(|()| Self { name, folder })
    }

    fn put(&self, which: &str) -> io::Result<()> {
        fs::rename(self.folder.path().join(which), self.name)
    }
}

/// `work` is a folder of ours.
pub(super) fn replace(all: &[Replacement], work: &Path) -> Result<(), Failure> {
    let mut prepared = Vec::new();
    for Replacement { content, names } in all {
        let mut first: Option<PathBuf> = None;
        for name in names {
            let failed = |error| cannot_write(name, &error);
            let one = Prepared::within(work, name).or_else(|_| Prepared::within(name.parent().unwrap_or(name), name)).map_err(failed)?;
            let new = one.folder.path().join("new");
            match &first {
                Some(first) => fs::hard_link(first, &new),
                None => fs::copy(content, &new).and_then(|_| copy_attributes(name, &new)),
            }
            .map_err(failed)?;
            first.get_or_insert(new);
            prepared.push(one);
        }
    }
    for (done, one) in prepared.iter().enumerate() {
        if let Err(error) = one.put("new") {
            prepared[..done].iter().for_each(|earlier| _ = earlier.put("old"));
            return Err(cannot_write(one.name, &error));
        }
    }
    Ok(())
}

/// Removes a folder if a killed [`replace`] has left it.
pub(super) fn remove_leftovers(folder: &Path) {
    let is_staged = |entry: io::Result<fs::DirEntry>| entry.is_ok_and(|entry| entry.file_name() == "new" || entry.file_name() == "old");
    let is_named = folder.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(PREFIX.as_bytes()));
    if is_named && fs::read_dir(folder).is_ok_and(|mut entries| entries.all(is_staged)) {
        for name in ["new", "old"] {
            let _ = fs::remove_file(folder.join(name));
        }
        let _ = fs::remove_dir(folder);
    }
}

/// `cp` knows of access control lists and capabilities, and `fakeroot` sees what it does.
fn copy_attributes(from: &Path, to: &Path) -> io::Result<()> {
    let output =
        Command::new("cp").args(["--attributes-only", "--preserve=all", "--no-preserve=links", "--"]).arg(from).arg(to).output()?;
    if output.status.success() { Ok(()) } else { Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim().to_owned())) }
}
