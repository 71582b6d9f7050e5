//! The files that may have code which no test links.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use capture::InputKind;

use crate::project::linked::Linked;

/// The static libraries on a link line, unless they gave it no bitcode.
pub(super) fn archives_of(linked: &Linked) -> impl Iterator<Item = PathBuf> {
    let record = &linked.capture.record;
    let is_used = |path: &Path| linked.capture.archived().any(|unit| unit.origin.starts_with(&*path.to_string_lossy()));
    let archives = record.inputs.iter().filter(move |input| input.kind == InputKind::Archive && is_used(&input.path));
    archives.filter_map(|input| record.absolute(&input.path).canonicalize().ok())
}

/// Adds the static libraries in a build directory.
pub(super) fn add_archives_below(folder: &Path, found: &mut BTreeSet<PathBuf>) {
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        match (entry.file_type(), path.extension().unwrap_or_default()) {
            (Ok(kind), extension) if kind.is_dir() && extension != "atomfix" => add_archives_below(&path, found),
            (Ok(kind), extension) if kind.is_file() && extension == "a" => found.extend(path.canonicalize()),
            _ => {}
        }
    }
}
