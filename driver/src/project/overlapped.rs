//! How to run each witness of a library or program again, which `witnesses.toml` does not say. It is a cache, which may be missing.

use std::ffi::OsString;

use inference::witness::StoredWitness;
use serde::{Deserialize, Serialize};

use super::Project;
use crate::base::error::Failure;

const FILE: &str = "build/overlapped.json";

/// A test that fails when two of its calls overlap.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct OverlappedTest {
    pub(crate) witness: StoredWitness,
    /// An absolute path.
    pub(crate) program: OsString,
    /// The test's own, and then the request for the overlap.
    pub(crate) arguments: Vec<OsString>,
    pub(crate) folder: OsString,
    pub(crate) variables: Vec<(OsString, OsString)>,
    /// The failure's kind, as reports name it.
    pub(crate) kind: String,
    /// The test's call, as `FILE:LINE`.
    pub(crate) line: String,
}

impl Project {
    pub(crate) fn overlapped_tests(&self) -> Vec<OverlappedTest> {
        self.note(FILE).unwrap_or_default()
    }

    /// Each replaces an earlier test of the same witness.
    pub(crate) fn add_overlapped_tests(&self, new: &[OverlappedTest]) -> Result<(), Failure> {
        let mut all = self.overlapped_tests();
        all.retain(|old| {
            new.iter().all(|new| (&old.witness.parties, &old.witness.functions) != (&new.witness.parties, &new.witness.functions))
        });
        all.extend_from_slice(new);
        self.store_note(FILE, &all)
    }
}
