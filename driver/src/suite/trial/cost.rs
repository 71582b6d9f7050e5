//! How long a test takes to start its first thread, or to end without one. It is kept for the next run, where it only orders the tests.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use super::Trial;

impl Trial<'_> {
    /// What that has taken at least, when it was last tried. Zero for a test that started at its first try.
    pub(in crate::suite) fn known_cost(&self) -> Duration {
        Duration::from_millis(fs::read_to_string(self.cost_file()).ok().and_then(|text| text.parse().ok()).unwrap_or(0))
    }

    /// After a first run of this length. Without the file the next command only tries again.
    pub(super) fn keep_cost(&self, time: Duration) {
        if !self.has_started || !self.known_cost().is_zero() {
            let _ = fs::write(self.cost_file(), time.as_millis().to_string());
        }
    }

    fn cost_file(&self) -> PathBuf {
        self.program.subject.project.folder.join("build").join(self.folder().file_name().unwrap_or_default()).with_extension("cost")
    }
}
