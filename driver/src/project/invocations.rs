//! The processes of a profiled command, each with what it takes to start it again.
//!
//! Copies of their input lie in `invocations/`, since stored schedules name them. The list of those that wait to be explored is a cache.

use std::ffi::OsString;
use std::fs;
use std::path::PathBuf;

use explorer::runner::surroundings::Surroundings;
use serde::{Deserialize, Serialize};

use super::Project;
use crate::base::error::Failure;

const LIST: &str = "build/invocations.json";
const TESTS: &str = "build/tests.json";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Invocation {
    pub(crate) program: OsString,
    /// The ways to start it, the most faithful first. There is none if its input could not be copied.
    pub(crate) starts: Vec<Start>,
    /// Those that the command had set or changed, with the file of its input.
    pub(crate) variables: Vec<(OsString, OsString)>,
    /// Its command line, for people.
    pub(crate) shown: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Start {
    pub(crate) folder: OsString,
    pub(crate) arguments: Vec<OsString>,
}

impl Invocation {
    pub(crate) fn surroundings(&self, start: &Start) -> Surroundings {
        Surroundings::of(Some((&start.folder).into()), self.variables.clone())
    }
}

impl Project {
    /// The absolute folder for the copies of the invocation with this hash. It may not exist yet.
    pub(crate) fn copies_of(&self, invocation: u64) -> Result<PathBuf, Failure> {
        let all = self.subfolder("invocations")?;
        Ok(std::path::absolute(&all).unwrap_or(all).join(format!("{invocation:016x}")))
    }

    /// Stores those whose threads shared data, and the `tests` whose calls are to be overlapped.
    pub(crate) fn store_invocations(&self, invocations: &[Invocation], tests: &[Invocation]) -> Result<(), Failure> {
        self.store_note(TESTS, tests)?;
        self.store_note(LIST, invocations)
    }

    /// Those of the last profile, once.
    pub(crate) fn take_invocations(&self) -> Vec<Invocation> {
        self.take_list(LIST)
    }

    pub(crate) fn take_tests(&self) -> Vec<Invocation> {
        self.take_list(TESTS)
    }

    pub(crate) fn tests(&self) -> Vec<Invocation> {
        self.note(TESTS).unwrap_or_default()
    }

    fn take_list(&self, name: &str) -> Vec<Invocation> {
        let list = self.note(name).unwrap_or_default();
        let _ = fs::remove_file(self.folder.join(name));
        list
    }
}
