//! How every run of a user's program starts: in which folder, with which variables, and in which sandbox.
//!
//! These settings are thread-local for the duration of a closure, since `Program` is a released struct and cannot gain fields. So they
//! apply to every search and replay within the closure, and several threads can run different tests.

use std::cell::{Cell, RefCell};
use std::ffi::OsString;
use std::io;
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::process::Command;
use std::vec::Vec;

use sandbox::{Enclosed, Findings, Network, Sandbox};

use super::watched_sites::Sites;

/// How a program's start differs from that of this process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Surroundings {
    /// Its working directory.
    pub folder: Option<PathBuf>,
    /// Variables that are set for it.
    pub variables: Vec<(OsString, OsString)>,
    /// Its sandbox. `None` makes it a real run, which changes the user's files.
    pub sandbox: Option<Sandbox>,
    /// The sites whose coverage the engine measures.
    pub sites: Option<Sites>,
}

impl Default for Surroundings {
    fn default() -> Self {
        Self { folder: None, variables: Vec::new(), sandbox: Some(Sandbox::default()), sites: None }
    }
}

/// The sandbox of one run, if it has one. When this is dropped, its findings go to the calling thread's [`observe`].
#[derive(Debug)]
pub struct Prepared(pub(super) Option<Enclosed>);

impl Prepared {
    /// After the run: the digest of the files that it has changed, if its sandbox was to make one.
    #[must_use]
    pub fn digest(&self) -> Option<u64> {
        self.0.as_ref()?.digest()
    }
}

impl Drop for Prepared {
    fn drop(&mut self) {
        FOUND.set(self.0.iter().fold(FOUND.take(), |found, enclosed| found | enclosed.findings()));
    }
}

std::thread_local! {
    static CURRENT: RefCell<Surroundings> = RefCell::default();
    static FOUND: Cell<Findings> = Cell::default();
}

/// Calls `work`, and also returns what the runs that it started on this thread have done in their sandboxes.
pub fn observe<T>(work: impl FnOnce() -> T) -> (T, Findings) {
    let outer = FOUND.take();
    let (result, found) = (work(), FOUND.take());
    FOUND.set(outer | found.clone());
    (result, found)
}

impl Surroundings {
    /// Those that the calling thread has entered; the default outside of [`Self::enter`].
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

    /// The value that a program finds in a variable.
    #[must_use]
    pub fn variable(&self, name: &str) -> Option<OsString> {
        let own = self.variables.iter().rfind(|(known, _)| known == name).map(|(_, value)| value.clone());
        own.or_else(|| std::env::var_os(name))
    }

    /// The same, where the program really writes to this file or folder.
    #[must_use]
    pub fn keeping(mut self, path: impl Into<PathBuf>) -> Self {
        if let Some(sandbox) = &mut self.sandbox {
            sandbox.kept.push(path.into());
        }
        self
    }

    /// The same with another network.
    #[must_use]
    pub fn on(mut self, network: Network) -> Self {
        self.sandbox.iter_mut().for_each(|sandbox| sandbox.network = network);
        self
    }

    /// Gives a command the folder and the variables.
    pub fn apply(&self, command: &mut Command) {
        command.envs(self.variables.iter().map(|(name, value)| (name, value)));
        if let Some(folder) = &self.folder {
            command.current_dir(folder);
        }
    }

    /// Gives a command the sandbox too, as the last step before its start. Keep the result until it has ended.
    pub fn prepare(&self, command: &mut Command) -> io::Result<Prepared> {
        self.apply(command);
        self.enclose(command, None)
    }

    /// `line` is the keeper's end of the gate's socket.
    pub(super) fn enclose(&self, command: &mut Command, line: Option<OwnedFd>) -> io::Result<Prepared> {
        self.sandbox.as_ref().map_or(Ok(None), |sandbox| sandbox.enclose(command, line)).map(Prepared)
    }
}
