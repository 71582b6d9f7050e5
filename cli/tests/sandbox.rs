//! A folder of its own for each test, and commands in it that have a time limit. The tests of each command add their own methods.

use std::fs;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use crate::command::{Said, limited, said};

/// Seconds after which a command counts as hung.
const LIMIT: &str = "300";

/// A folder that is removed at the end.
pub(crate) struct Sandbox {
    folder: TempDir,
}

impl Sandbox {
    /// An empty folder.
    pub(crate) fn new() -> Self {
        Self { folder: crate::fixture::folder() }
    }

    /// The folder itself.
    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// A path in it.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Writes a file.
    pub(crate) fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.path(name), content).expect("a file in the sandbox");
    }

    /// Reads a file.
    pub(crate) fn read(&self, name: impl AsRef<Path>) -> String {
        fs::read_to_string(self.folder.path().join(name)).expect("a file of the sandbox")
    }

    /// Reads a file that need not be text.
    pub(crate) fn bytes(&self, name: &str) -> Vec<u8> {
        fs::read(self.path(name)).expect("a file of the sandbox")
    }

    /// Runs `atomfix`.
    pub(crate) fn atomfix(&self, arguments: &[&str]) -> Said {
        self.run(env!("CARGO_BIN_EXE_atomfix"), arguments)
    }

    /// Runs a shell script in which `atomfix` is a command. It ends at the first command that fails.
    pub(crate) fn shell(&self, script: &str) -> Said {
        let folder = Path::new(env!("CARGO_BIN_EXE_atomfix")).parent().expect("a folder");
        self.run("sh", &["-ec", &format!("PATH='{}':$PATH\n{script}", folder.display())])
    }

    /// Runs a script as [`run`] does.
    pub(crate) fn script(&self, text: &str) -> Said {
        run(self.folder.path(), text)
    }

    /// Runs another command.
    pub(crate) fn run(&self, program: &str, arguments: &[&str]) -> Said {
        said(limited(LIMIT, program).args(arguments).current_dir(self.folder.path()))
    }
}

/// Runs a shell script in a folder. `$ATOMFIX` is our program, and the script goes on after a command that fails.
pub(crate) fn run(folder: &Path, text: &str) -> Said {
    said(limited(LIMIT, "sh").args(["-c", text]).env("ATOMFIX", env!("CARGO_BIN_EXE_atomfix")).current_dir(folder))
}
