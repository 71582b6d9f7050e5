//! Packages in the work folder, which share a target folder, and `cargo atomfix test` on them.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};

use crate::child::Child;
use crate::real::explored_suites::{self, Test};
use crate::session::remove;

/// For one command, with its build.
pub(super) const LIMIT: Duration = Duration::from_secs(3 * 3600);

pub(super) struct Bench<'a> {
    pub(super) atomfix: &'a Path,
    pub(super) folder: PathBuf,
    pub(super) names: &'a [String],
}

impl Bench<'_> {
    /// Writes a library of one file. `rest` ends its manifest. What is already so stays, and is not built again.
    pub(super) fn package(&self, name: &str, source: &str, rest: &str) -> Result<PathBuf> {
        let folder = self.folder.join(name);
        let manifest =
            format!("[workspace]\n[package]\nname = '{name}'\nedition = '2024'\n[lib]\npath = 'lib.rs'\ndoctest = false\n{rest}");
        fs::create_dir_all(&folder)?;
        for (path, text) in [(folder.join("Cargo.toml"), &*manifest), (folder.join("lib.rs"), source)] {
            if fs::read_to_string(&path).ok().as_deref() != Some(text) {
                fs::write(path, text)?;
            }
        }
        Ok(folder)
    }

    pub(super) fn cargo(&self, package: &Path) -> Child {
        self.within("cargo".as_ref(), package)
    }

    pub(super) fn cargo_atomfix(&self, package: &Path) -> Child {
        self.within(self.atomfix, package).arg("cargo")
    }

    /// The verdicts of a run that has no stored schedules. Its output stays in the package, as `test.log`.
    pub(super) fn test(&self, package: &Path, arguments: &[&str]) -> Result<Vec<Test>> {
        let (report, schedules) = (package.join("test.json"), self.folder.join("target/atomfix/tests"));
        remove(&schedules)?;
        fs::write(&report, "")?;
        let command = self.cargo_atomfix(package).args(["test", "-v", "--json", "test.json"]).args(arguments);
        let ran = command.stdout(&package.join("test.log")).run()?;
        explored_suites::read(&report).with_context(|| format!("{}: no report:\n{}", package.display(), ran.stderr))
    }

    fn within(&self, program: &Path, package: &Path) -> Child {
        Child::new(program, LIMIT).within(package).env("CARGO_TARGET_DIR", self.folder.join("target"))
    }
}
