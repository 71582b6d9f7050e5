//! Gives the proposer what libclang knows about one version of the sources. A unit is parsed on the first query about one of its files.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::sync::OnceLock;

use capture::Unit;
use proposer::facts::{FileFacts, UnitFacts};
use tempfile::TempDir;

use crate::base::error::Failure;
use crate::build::declarations;

pub(super) struct Declarations {
    units: Vec<Parsed>,
    /// The copies of edited files, and the arguments that name them.
    remapped: (TempDir, Vec<OsString>),
}

struct Parsed {
    unit: Unit,
    source: String,
    /// The paths of the project's files in it.
    paths: BTreeSet<String>,
    facts: OnceLock<Result<UnitFacts, Failure>>,
}

impl Declarations {
    /// Each unit comes with its main file and the paths of all its files.
    pub(super) fn new(units: impl Iterator<Item = (Unit, String, BTreeSet<String>)>, remapped: (TempDir, Vec<OsString>)) -> Self {
        Self { units: units.map(|(unit, source, paths)| Parsed { unit, source, paths, facts: OnceLock::new() }).collect(), remapped }
    }

    /// Empty if libclang fails; [`Self::failure`] then says why.
    pub(super) fn of_file(&self, path: &str) -> FileFacts {
        let parsed = self.units.iter().filter(|parsed| parsed.paths.contains(path)).min_by_key(|parsed| parsed.facts.get().is_none());
        let facts = parsed.map(|own| own.facts.get_or_init(|| declarations::facts(&own.unit, &own.source, &self.remapped.1)));
        facts.and_then(|facts| facts.as_ref().ok()?.get(path).cloned()).unwrap_or_default()
    }

    pub(super) fn failure(&self) -> Option<Failure> {
        self.units.iter().find_map(|parsed| parsed.facts.get()?.as_ref().err().cloned())
    }
}
