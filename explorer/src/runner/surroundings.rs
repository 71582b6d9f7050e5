//! The folder and the variables that a test's programs start with.
//!
//! They belong to the calling thread for the length of a closure, and not to a `Program`, which is a released struct. So every search and
//! replay within it has them, and several threads can run different tests.

use std::cell::RefCell;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Command;
use std::vec::Vec;

/// How a program's start differs from that of this process.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Surroundings {
    /// Its working directory.
    pub folder: Option<PathBuf>,
    /// Variables that are set for it.
    pub variables: Vec<(OsString, OsString)>,
}

std::thread_local! {
    static CURRENT: RefCell<Surroundings> = RefCell::default();
}

impl Surroundings {
    /// Those that the calling thread has entered; empty outside of [`Self::enter`].
    #[must_use]
    pub fn current() -> Self {
        CURRENT.with_borrow(Self::clone)
    }

    /// Calls `work`. The targets that it starts on this thread have these surroundings.
    pub fn enter<T>(&self, work: impl FnOnce() -> T) -> T {
        let outer = CURRENT.replace(self.clone());
        let result = work();
        CURRENT.set(outer);
        result
    }

    /// Gives them to a command.
    pub fn apply(&self, command: &mut Command) {
        command.envs(self.variables.iter().map(|(name, value)| (name, value)));
        if let Some(folder) = &self.folder {
            command.current_dir(folder);
        }
    }
}
