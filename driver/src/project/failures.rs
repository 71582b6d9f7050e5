//! The failing schedules that `check` and `test` have stored, and which of them a search for repairs has seen.
//!
//! A schedule does not record its test's working directory and environment. Those are stored in `build/`, as are the "seen" markers.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use explorer::runner::surroundings::Surroundings;
use model::ids::{fnv1a, fnv1a_from};

use super::{Project, cannot_write, private};
use crate::base::error::Failure;

/// The file of a failing schedule.
pub(crate) struct StoredFailure {
    pub(crate) path: PathBuf,
    /// How its test was started; `None` if that is no longer known.
    pub(crate) surroundings: Option<Surroundings>,
    /// The file that exists once it was seen with this profile.
    mark: String,
}

type Start = (Option<OsString>, Vec<(OsString, OsString)>);

impl Project {
    /// Those of any unhardened build that are not marked, by name. Timing failures and inconclusive ones lie in subfolders, and are left out.
    pub(crate) fn new_failures(&self) -> Vec<StoredFailure> {
        let tests = named(&self.folder.join("tests"), "").into_iter().map(|folder| (self.surroundings(&folder), folder));
        let folders = [(Some(Surroundings::default()), self.folder.join("schedules"))].into_iter().chain(tests);
        let profiles = || Vec::from_iter([self.profile_path()].into_iter().chain(self.tree_profile()).flat_map(fs::read)).concat();
        let (mut found, profile) = (Vec::new(), std::cell::LazyCell::new(|| fnv1a(&profiles())));
        for (surroundings, folder) in folders {
            for path in named(&folder, "original-") {
                let mark = format!("build/seen-{:016x}", fnv1a_from(*profile, &fs::read(&path).unwrap_or_default()));
                found.extend((!self.folder.join(&mark).exists()).then(|| StoredFailure { path, surroundings: surroundings.clone(), mark }));
            }
        }
        found
    }

    /// The schedules that a constraint was stored for, even if the user has deleted it since.
    pub(crate) fn fixed_failures(&self) -> Vec<PathBuf> {
        named(&self.folder.join("schedules"), "fixed-")
    }

    pub(crate) fn mark_seen(&self, failure: &StoredFailure) -> Result<(), Failure> {
        self.subfolder("build")?;
        self.store_text(&failure.mark, "").map(drop)
    }

    /// Notes how the test is started whose failing schedules lie in `folder`.
    pub(crate) fn store_surroundings(&self, folder: &Path, surroundings: &Surroundings) -> Result<(), Failure> {
        let start = (surroundings.folder.as_ref().map(|folder| folder.as_os_str()), &surroundings.variables);
        // That of a test of cargo lies outside of the project's.
        private::close(folder).map_err(|error| cannot_write(folder, &error))?;
        self.store_note(&start_of(folder), &start)
    }

    fn surroundings(&self, folder: &Path) -> Option<Surroundings> {
        let (folder, variables): Start = self.note(&start_of(folder))?;
        Some(Surroundings::of(folder.map(PathBuf::from), variables))
    }
}

fn start_of(folder: &Path) -> String {
    format!("build/start-{}.json", folder.file_name().unwrap_or_default().display())
}

/// The entries of a folder whose names begin so, in order.
pub(crate) fn named(folder: &Path, prefix: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut paths: Vec<PathBuf> =
        entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(prefix)).map(|entry| entry.path()).collect();
    paths.sort();
    paths
}
