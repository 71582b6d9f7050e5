//! The text of a program's source files, for excerpts in reports.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use crate::base::input;
use crate::project::linked::Linked;

const MOST_MEBIBYTES: u64 = 64;

/// Finds source files by the paths that the compiler was given.
#[derive(Clone, Debug)]
pub struct SourceFiles {
    folders: BTreeSet<PathBuf>,
    /// The folders that debug information renames, each with its new name.
    renamed: BTreeSet<[PathBuf; 2]>,
    linked: Option<SystemTime>,
}

impl SourceFiles {
    /// The sources of `program`, which the last of `linked` is or was hardened from, and of its libraries.
    pub(crate) fn of(program: &Path, linked: &[Linked]) -> Self {
        let libraries = linked.iter().rev().skip(1).map(|linked| &*linked.path);
        let folders = linked.iter().flat_map(|linked| linked.capture.source_folders()).collect();
        let maps = linked.iter().flat_map(|linked| &linked.capture.units).flat_map(capture::Unit::prefix_maps);
        let renamed = maps.map(|(old, new)| [old.into(), new.into()]).collect();
        Self { folders, renamed, linked: libraries.chain([program]).filter_map(modified).max() }
    }

    /// The sources of one unit, however new they are.
    pub(crate) fn of_unit(unit: &capture::Unit) -> Self {
        let renamed = unit.prefix_maps().map(|(old, new)| [old.into(), new.into()]).collect();
        Self { folders: unit.source_folder().into_iter().map(Path::to_owned).collect(), renamed, linked: Some(SystemTime::now()) }
    }

    /// The text of a file. `None` if it is missing, ambiguous or newer than the program: a wrong excerpt is worse than none.
    /// Bytes that are not UTF-8 are replaced, so the text is only for showing.
    pub fn read(&self, file: &str) -> Option<String> {
        const MOST_MEBIBYTES: u64 = 256;
        input::read_lossy(&self.find(file)?, MOST_MEBIBYTES).ok()
    }

    /// Where a file is, under the same conditions.
    pub(crate) fn find(&self, file: &str) -> Option<PathBuf> {
        // clang shortens an absolute path by what it has in common with the folder that it runs in.
        let nearest = |folder: &PathBuf| folder.ancestors().find_map(|base| fs::canonicalize(base.join(file)).ok());
        let original = |[old, new]: &[PathBuf; 2]| {
            let (file, new) = (Path::new(file), new.strip_prefix(".").unwrap_or(new));
            let rest = file.strip_prefix(".").unwrap_or(file).strip_prefix(new).ok().filter(|rest| rest.is_relative())?;
            fs::canonicalize(old.join(rest)).ok()
        };
        let found: BTreeSet<PathBuf> = self.folders.iter().filter_map(nearest).chain(self.renamed.iter().filter_map(original)).collect();
        let is_source = |path: &Path| fs::metadata(path).is_ok_and(|file| file.is_file() && file.len() <= MOST_MEBIBYTES << 20);
        found.first().filter(|path| found.len() == 1 && is_source(path) && modified(path) <= self.linked).cloned()
    }
}

fn modified(path: &Path) -> Option<SystemTime> {
    fs::metadata(path).and_then(|file| file.modified()).ok()
}
