//! The file `collisions`: those of production's logs that lie in this program, in the format of the log. Every later plan repairs them.

use std::path::Path;

use model::collision::{self, LaterVersion, Log, VERSION};

use super::Project;
use crate::base::error::Failure;

const NAME: &str = "collisions";
const MOST_MEBIBYTES: u64 = 64;

/// The collisions in the text of a file.
pub(crate) fn parse(text: &str, path: &Path) -> Result<Log, Failure> {
    collision::read(text).map_err(|LaterVersion { line, version }| {
        let what = format!("{}:{line}: this collision has version {version}, and this atomfix reads up to {VERSION}", path.display());
        Failure::usage(what, "use the release of atomfix that hardened the program, or a later one")
    })
}

impl Project {
    /// Empty if there is no such file.
    pub(crate) fn collisions(&self) -> Result<Log, Failure> {
        let (path, next) = (self.folder.join(NAME), "undo the edit, or delete the file and give the logs again with --race-report");
        let log = parse(&self.text(NAME, MOST_MEBIBYTES, next)?.unwrap_or_default(), &path)?;
        let incomplete = |line| Failure::usage(format!("{}:{line}: this collision is incomplete", path.display()), next);
        log.damaged.first().copied().map_or(Ok(log), |line| Err(incomplete(line)))
    }

    pub(crate) fn change_collisions(&self, change: impl FnOnce(&mut Log)) -> Result<(), Failure> {
        self.subfolder("")?;
        let _locked = self.lock()?;
        let mut log = self.collisions()?;
        let before = log.text();
        change(&mut log);
        if log.text() == before { Ok(()) } else { self.store_text(NAME, &log.text()).map(drop) }
    }
}
