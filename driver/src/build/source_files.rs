//! The text of a program's source files, for excerpts in reports.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use capture::Capture;

use crate::base::input;

/// Finds source files by the paths that the compiler was given.
#[derive(Clone, Debug)]
pub struct SourceFiles {
    folders: BTreeSet<PathBuf>,
    linked: Option<SystemTime>,
}

impl SourceFiles {
    /// The sources of `program`, which `capture` was read from or hardened from.
    pub(crate) fn of(program: &Path, capture: &Capture) -> Self {
        Self { folders: capture.source_folders(), linked: modified(program) }
    }

    /// The text of a file. `None` if it is missing, ambiguous or newer than the program: a wrong excerpt is worse than none.
    pub fn read(&self, file: &str) -> Option<String> {
        const MOST_MEBIBYTES: u64 = 64;
        let found: BTreeSet<PathBuf> = self.folders.iter().filter_map(|folder| fs::canonicalize(folder.join(file)).ok()).collect();
        let path = found.first().filter(|path| found.len() == 1 && path.is_file() && modified(path) <= self.linked)?;
        input::read_text(path, MOST_MEBIBYTES).ok()
    }
}

fn modified(path: &Path) -> Option<SystemTime> {
    fs::metadata(path).and_then(|file| file.modified()).ok()
}
