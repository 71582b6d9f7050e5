//! Gives a build of the shipped file its load, natively and without the user's `ATOMFIX_OPTIONS`.
//!
//! A load is a program of `clients/shipped/` that checks every result. It finds a library by `LD_LIBRARY_PATH`, and starts a
//! server from its argument. A run is wrong if it fails or exceeds its time limit.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use model::abi::ENV_OPTIONS;
use serde::{Deserialize, Serialize};

use super::tree::Tree;
use crate::child::{Child, Finished};
use crate::measure::Cost;

/// The chance that a bug which is still there passes as gone.
const LUCK: f64 = 0.01;
/// A bug that fails every run may only have become rarer, which one or two runs would not show.
pub(super) const FEWEST_RUNS: u32 = 20;
/// The options with which no lock pauses.
pub(super) const EVERY_LOCK: &str = "max_overhead=none";

pub(super) struct Load {
    program: PathBuf,
    /// The shipped file.
    pub(super) file: PathBuf,
    limit: Duration,
    /// The variable that selects a mutant of a screening build, the serial form of the load, or options of the locks.
    selection: Option<String>,
}

/// How many runs were wrong.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Rate {
    pub(super) wrong: u32,
    pub(super) runs: u32,
}

impl Load {
    /// The load for the build in this folder.
    pub(super) fn new(tree: &Tree<'_>, build: &Path, limit: Duration) -> Self {
        let file = build.join(Path::new(tree.package.shipped).file_name().unwrap_or_default());
        Self { program: tree.folder.join("load"), file, limit, selection: None }
    }

    pub(super) fn with_mutant(self, number: usize) -> Self {
        Self { selection: Some(format!("MUTANT={number}")), ..self }
    }

    /// The load of a real bug, with one thread after the other.
    pub(super) fn serial(self) -> Self {
        Self { selection: Some("SERIAL=1".to_owned()), ..self }
    }

    pub(super) fn with_options(self, options: &str) -> Self {
        Self { selection: Some(format!("{ENV_OPTIONS}={options}")), ..self }
    }

    pub(super) fn has_file(&self) -> bool {
        self.file.exists()
    }

    /// Runs it until `most.wrong` runs were wrong, or `most.runs` were made.
    pub(super) fn rate(&self, most: Rate) -> Result<Rate> {
        let mut rate = Rate::default();
        while rate.wrong < most.wrong && rate.runs < most.runs {
            rate.wrong += u32::from(!self.run()?.status.success());
            rate.runs += 1;
        }
        Ok(rate)
    }

    /// Of a run that must be right. A load that starts a server prints that one's processor time, which counts instead of its own.
    pub(super) fn cost(&self) -> Result<Cost> {
        let end = self.run()?.succeeded()?;
        Ok(Cost { cpu: end.stdout.trim().parse().map_or(end.cpu, Duration::from_micros), ..end.into() })
    }

    pub(super) fn run(&self) -> Result<Finished> {
        // Otherwise the loader would take the machine's own copy of a library.
        ensure!(self.has_file(), "{} is missing", self.file.display());
        let scratch = tempfile::tempdir_in("/dev/shm")?;
        // The peak memory of our own child begins at this process's, which is more than most loads need.
        let child = Child::new("env", self.limit).args(["-u", ENV_OPTIONS]).args(&self.selection);
        let child = child.args(["time", "--quiet", "--format=%M", "--output=peak"]).args([&self.program, &self.file]);
        let end = child.within(scratch.path()).env("LD_LIBRARY_PATH", self.file.parent().context("a file lies in a folder")?).run()?;
        if !end.status.success() {
            return Ok(end);
        }
        let kibibytes: u64 = fs::read_to_string(scratch.path().join("peak"))?.trim().parse()?;
        Ok(Finished { peak_memory: kibibytes << 10, ..end })
    }
}

impl Rate {
    /// So many right runs in a row show that a bug of this rate is gone. Nothing shows it if the bug never failed.
    pub(super) fn runs_needed(self) -> Option<u32> {
        // Counting stops at a wrong run, so one more right run keeps the estimate from being too high.
        let right = 1.0 - f64::from(self.wrong) / f64::from(self.runs + 1);
        (self.wrong > 0).then(|| (FEWEST_RUNS..u32::MAX).find(|&runs| right.powf(f64::from(runs)) < LUCK))?
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rarer_bugs_need_more_runs() {
        let needed = [(5, 5), (5, 49), (1, 99), (0, 40)].map(|(wrong, runs)| Rate { wrong, runs }.runs_needed());
        assert_eq!(needed, [Some(FEWEST_RUNS), Some(44), Some(459), None]);
    }
}
