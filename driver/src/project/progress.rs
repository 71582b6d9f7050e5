//! How far the experiments of the last `profile` have got, so that the next one goes on from there. It is a cache, which may be missing.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Project;
use crate::base::error::Failure;

const FILE: &str = "build/progress.json";

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Progress {
    /// How often each invocation has had time to be explored, by its command line.
    pub(crate) explored: BTreeMap<String, u32>,
    /// It is empty once all tests are done, and the next `profile` starts anew.
    pub(crate) overlapped: Overlaps,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Overlaps {
    /// By their command lines.
    pub(crate) tests: BTreeMap<String, TestProgress>,
    /// The titles of the witnesses that no repair removes.
    pub(crate) left: Vec<String>,
    /// How many witnesses were stored. If some are gone, they have to be found again.
    pub(crate) stored: usize,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct TestProgress {
    /// A hash of the builds and the rules for which the rest holds.
    pub(crate) identity: u64,
    /// The commands that have given it time.
    pub(crate) visits: u32,
    pub(crate) is_done: bool,
    /// The hashes of its forked processes and its cases that are done.
    pub(crate) processes: BTreeSet<u64>,
    /// Those of the pairs that need no further run, and of those during which the time ran out.
    pub(crate) decided: BTreeSet<u64>,
    pub(crate) cut: BTreeSet<u64>,
}

impl Project {
    pub(crate) fn progress(&self) -> Progress {
        self.note(FILE).unwrap_or_default()
    }

    pub(crate) fn change_progress(&self, change: impl FnOnce(&mut Progress)) -> Result<(), Failure> {
        let mut progress = self.progress();
        change(&mut progress);
        self.store_note(FILE, &progress)
    }
}
