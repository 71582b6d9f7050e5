//! Keeps what a project's folder has of a test's input from other users: its arguments, environment, files, traffic and output.
//!
//! The folder itself and the builds stay open, since a program may load its instrumented libraries after it has dropped its rights.

mod arguments;
pub(crate) mod environment;

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use super::Project;

/// The subfolders that others may enter. All others are private.
const OPEN: [&str; 2] = ["build", "implicated"];

impl Project {
    /// The widest mode of a file that is stored at `path`.
    pub(super) fn mode_of(&self, path: &Path) -> u32 {
        if path.parent() == Some(&self.folder) && !path.ends_with(arguments::FILE) { 0o666 } else { 0o600 }
    }

    /// Closes the subfolders, and the files that earlier releases have left open. Only their owner can, so errors do not count.
    pub(super) fn close_to_others(&self) {
        let entries = |folder: &Path| fs::read_dir(folder).into_iter().flatten().flatten();
        let is_private =
            |entry: &fs::DirEntry| entry.file_type().is_ok_and(|kind| kind.is_dir()) && OPEN.iter().all(|open| entry.file_name() != *open);
        let folders = entries(&self.folder).filter(is_private).map(|entry| entry.path());
        let notes = entries(&self.folder.join("build")).map(|entry| entry.path());
        let notes = notes.filter(|path| path.extension().is_some_and(|extension| extension == "json"));
        folders.chain(notes).chain([self.folder.join(arguments::FILE)]).for_each(|path| _ = close(&path));
    }
}

/// Takes all access to a file or folder from other users.
pub(crate) fn close(path: &Path) -> io::Result<()> {
    let mode = fs::metadata(path)?.permissions().mode();
    if mode & 0o077 > 0 { fs::set_permissions(path, Permissions::from_mode(mode & !0o077)) } else { Ok(()) }
}
