//! Replaces files, all or none. Each keeps its mode, owner, times, extended attributes and hard links.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::export::cannot_write;
use crate::base::error::Failure;

/// The new content of one file.
pub(super) struct Replacement {
    pub(super) content: PathBuf,
    /// All names of the file. There is at least one.
    pub(super) names: Vec<PathBuf>,
}

/// A name, with a temporary folder beside it that has the `new` file and a link to the `old` one.
struct Prepared<'r> {
    name: &'r Path,
    folder: tempfile::TempDir,
}

impl Prepared<'_> {
    fn put(&self, which: &str) -> std::io::Result<()> {
        fs::rename(self.folder.path().join(which), self.name)
    }
}

pub(super) fn replace(all: &[Replacement]) -> Result<(), Failure> {
    let mut prepared = Vec::new();
    for Replacement { content, names } in all {
        let mut first: Option<PathBuf> = None;
        for name in names {
            let failed = |error| cannot_write(name, &error);
            let folder = tempfile::Builder::new().prefix(".atomfix-").tempdir_in(name.parent().unwrap_or(name)).map_err(failed)?;
            let new = folder.path().join("new");
            match &first {
                Some(first) => fs::hard_link(first, &new),
                None => fs::copy(content, &new).and_then(|_| copy_attributes(name, &new)),
            }
            .and_then(|()| fs::hard_link(name, folder.path().join("old")))
            .map_err(failed)?;
            first.get_or_insert(new);
            prepared.push(Prepared { name, folder });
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

/// `cp` knows of access control lists and capabilities, and `fakeroot` sees what it does.
fn copy_attributes(from: &Path, to: &Path) -> std::io::Result<()> {
    let output =
        Command::new("cp").args(["--attributes-only", "--preserve=all", "--no-preserve=links", "--"]).arg(from).arg(to).output()?;
    if output.status.success() { Ok(()) } else { Err(std::io::Error::other(String::from_utf8_lossy(&output.stderr).trim().to_owned())) }
}
