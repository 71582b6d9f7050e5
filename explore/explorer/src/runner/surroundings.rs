//! How every run of a user's program starts: in which folder, with which variables, and in which sandbox.

use std::ffi::OsString;
use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex, PoisonError};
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
    /// Who learns what its runs do in their sandboxes.
    pub observers: Observers,
}

/// The findings of each call of [`Surroundings::observe`] that some surroundings come from.
#[derive(Clone, Debug, Default)]
pub struct Observers(Vec<Arc<Mutex<Findings>>>);

/// They make no difference to how a program starts.
impl PartialEq for Observers {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Observers {}

impl Default for Surroundings {
    fn default() -> Self {
        Self { folder: None, variables: Vec::new(), sandbox: Some(Sandbox::default()), sites: None, observers: Observers::default() }
    }
}

/// The sandbox of one run, if it has one. When this is dropped, its findings go to the observers.
#[derive(Debug)]
pub struct Prepared(pub(super) Option<Enclosed>, Observers);

impl Prepared {
    /// After the run: the digest of the files that it has changed, if its sandbox was to make one.
    #[must_use]
    pub fn digest(&self) -> Option<u64> {
        self.0.as_ref()?.digest()
    }
}

impl Drop for Prepared {
    fn drop(&mut self) {
        let Some(found) = self.0.as_ref().map(Enclosed::findings) else { return };
        for observer in &self.1.0 {
            let mut all = observer.lock().unwrap_or_else(PoisonError::into_inner);
            *all = std::mem::take(&mut *all) | found.clone();
        }
    }
}

impl Surroundings {
    /// The default sandbox, with a working directory and variables.
    #[must_use]
    pub fn of(folder: Option<PathBuf>, variables: Vec<(OsString, OsString)>) -> Self {
        Self { folder, variables, ..Self::default() }
    }

    /// Calls `work` with a copy. Also returns what the runs in that copy, and in all that is derived from it, have done in their sandboxes.
    pub fn observe<T>(&self, work: impl FnOnce(Self) -> T) -> (T, Findings) {
        let (mut observed, found) = (self.clone(), Arc::default());
        observed.observers.0.push(Arc::clone(&found));
        let result = work(observed);
        (result, found.lock().unwrap_or_else(PoisonError::into_inner).clone())
    }

    /// What a program reads as standard input: ours, opened anew at its start, if it is a regular file. Nothing else can be read once for
    /// each execution. A test may have a file of its own.
    pub fn input_file(&self) -> io::Result<Option<File>> {
        if let Some(own) = self.variable(crate::analysis::expectations::ENV_INPUT) {
            return File::open(own).map(Some);
        }
        let ours = Path::new("/proc/self/fd/0");
        ours.is_file().then(|| File::open(ours)).transpose()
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
        let enclosed = self.sandbox.as_ref().map_or(Ok(None), |sandbox| sandbox.enclose(command, line))?;
        Ok(Prepared(enclosed, self.observers.clone()))
    }
}
