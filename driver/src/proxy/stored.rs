//! Recordings lie in `PROGRAM.atomfix/clients/`, named by their content, since schedules refer to them.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use model::ids::fnv1a;
use traffic::recording::{MOST_BYTES, Recording};
use traffic::text::BadLine;

use crate::base::error::Failure;
use crate::base::input;
use crate::project::{Project, private};

/// A recording that no schedule of its project names is removed after this time.
const KEPT: Duration = Duration::from_secs(7 * 24 * 3600);

pub(super) fn read(path: &Path) -> Result<Recording, Failure> {
    let refused = |what: String| Failure::usage(format!("{}{what}", path.display()), "record the server's clients again with --swap");
    let text = input::read_lossy(path, 4 * (MOST_BYTES as u64 >> 20)).map_err(|error| refused(format!(": {error}")))?;
    Recording::read(&text)
        .map_err(|BadLine(line)| refused(format!(":{line}: this recording is damaged, or was written by a newer atomfix")))
}

/// Returns its absolute path. Only the user can read it, since traffic may hold passwords.
pub(crate) fn write(project: &Project, recording: &Recording) -> Result<PathBuf, Failure> {
    let (folder, text) = (project.subfolder("clients")?, recording.to_string());
    let is_old =
        |entry: &fs::DirEntry| entry.metadata().and_then(|own| own.modified()).is_ok_and(|time| time.elapsed().is_ok_and(|age| age > KEPT));
    for old in fs::read_dir(&folder).into_iter().flatten().flatten().filter(is_old) {
        let _ = (!is_named(&project.folder, &old.file_name().to_string_lossy())).then(|| fs::remove_file(old.path()));
    }
    let private = private::close(&folder).and_then(|()| std::path::absolute(&folder));
    let folder = private.map_err(|error| Failure::usage(format!("{}: {error}", folder.display()), "make sure that you own the folder"))?;
    let path = folder.join(format!("{:016x}.clients", fnv1a(text.as_bytes())));
    input::write(&path, text.as_bytes()).map(|()| path)
}

fn is_named(folder: &Path, name: &str) -> bool {
    fs::read_dir(folder).into_iter().flatten().flatten().any(|entry| match entry.path() {
        path if entry.file_type().is_ok_and(|kind| kind.is_dir()) => is_named(&path, name),
        path => path.extension().is_some_and(|own| own == "schedule") && !fs::read_to_string(path).is_ok_and(|text| !text.contains(name)),
    })
}
