//! A folder with a kernel, its profile and its plan, made once for all tests, and commands in copies of it that have a time limit.

use std::fs;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

pub(crate) use crate::command::Said;
use crate::command::{limited, said};

/// Seconds after which a command counts as hung.
const LIMIT: &str = "120";

/// What a project consists of, as paths in its folder.
const FILES: [&str; 3] = ["app", "app.atomfix/profile", "app.atomfix/plan.toml"];

/// Built, profiled, inferred: one lock with one pair.
fn project() -> PathBuf {
    crate::fixture::shared("lost_update", |folder| {
        let kernel = Path::new(env!("CARGO_MANIFEST_DIR")).join("../benchmarks/programs/lost_update/main.c");
        fs::copy(kernel, folder.join("main.c")).expect("a kernel of the benchmarks");
        for arguments in ["cc -g main.c -o app -pthread", "profile ./app --no-experiments --runs 10 --seed 1", "infer ./app"] {
            succeed(folder, arguments);
        }
    })
}

/// Runs a shell script in a folder, in which `$ATOMFIX` is our program.
pub(crate) fn run(folder: &Path, script: &str) -> Said {
    said(limited(LIMIT, "sh").args(["-c", script]).env("ATOMFIX", env!("CARGO_BIN_EXE_atomfix")).current_dir(folder))
}

/// Runs `atomfix` in a folder, and fails the test unless it succeeds. Returns its standard output.
#[track_caller]
pub(crate) fn succeed(folder: &Path, arguments: &str) -> String {
    let said = run(folder, &format!("exec \"$ATOMFIX\" {arguments}"));
    assert_eq!(said.code, 0, "{arguments}: {}{}", said.out, said.err);
    said.out
}

/// A copy of the project in a folder of its own. The program in it still links from the objects of the first one.
pub(crate) struct Sandbox {
    folder: TempDir,
}

impl Sandbox {
    pub(crate) fn new() -> Self {
        let folder = crate::fixture::folder();
        fs::create_dir(folder.path().join("app.atomfix")).expect("a folder");
        for file in FILES {
            fs::copy(project().join(file), folder.path().join(file)).expect("a copy");
        }
        Self { folder }
    }

    /// A path in it.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Its plan.
    pub(crate) fn plan(&self) -> String {
        fs::read_to_string(self.path("app.atomfix/plan.toml")).expect("a plan")
    }

    /// Runs a shell script in it, in which `$ATOMFIX` is our program.
    pub(crate) fn shell(&self, script: &str) -> Said {
        run(self.folder.path(), script)
    }

    /// Runs `atomfix` in it, which must succeed. Returns its standard output.
    #[track_caller]
    pub(crate) fn succeed(&self, arguments: &str) -> String {
        succeed(self.folder.path(), arguments)
    }

    /// Fails the test unless program, profile and plan are what they were, and nothing else was left in the folders beside `expected`.
    #[track_caller]
    pub(crate) fn check_untouched(&self, expected: &[&str]) {
        for file in FILES {
            let same = fs::read(self.path(file)).ok() == fs::read(project().join(file)).ok();
            assert!(same, "{file} is not what it was");
        }
        for folder in ["", "app.atomfix"] {
            for entry in fs::read_dir(self.path(folder)).expect("a folder") {
                let name = entry.expect("an entry").file_name().to_string_lossy().into_owned();
                // Folders of the project may be made, empty or with whole files.
                let known = [
                    "app",
                    "app.atomfix",
                    "arguments",
                    "profile",
                    "plan.toml",
                    "certificate.json",
                    "certificate.txt",
                    "build",
                    "recordings",
                ];
                let known = known.contains(&name.as_str());
                assert!(known || expected.contains(&name.as_str()), "{folder}/{name} was left");
            }
        }
    }
}
