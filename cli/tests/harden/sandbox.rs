//! A folder with a kernel, its profile and its plan, made once for all tests, and sandboxes with copies of it.

use std::fs;
use std::path::{Path, PathBuf};

use crate::sandbox::{Sandbox, run};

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

/// Runs `atomfix` in a folder, and fails the test unless it succeeds. Returns its standard output.
#[track_caller]
pub(crate) fn succeed(folder: &Path, arguments: &str) -> String {
    let said = run(folder, &format!("exec \"$ATOMFIX\" {arguments}"));
    assert_eq!(said.code, 0, "{arguments}: {}{}", said.out, said.err);
    said.out
}

impl Sandbox {
    /// With a copy of the project. The program in it still links from the objects of the first one.
    pub(super) fn with_project() -> Self {
        let sandbox = Self::new();
        fs::create_dir(sandbox.path("app.atomfix")).expect("a folder");
        for file in FILES {
            fs::copy(project().join(file), sandbox.path(file)).expect("a copy");
        }
        sandbox
    }

    /// Its plan.
    pub(super) fn plan(&self) -> String {
        self.read("app.atomfix/plan.toml")
    }

    /// Runs `atomfix` in it, which must succeed. Returns its standard output.
    #[track_caller]
    pub(super) fn succeed(&self, arguments: &str) -> String {
        succeed(self.folder(), arguments)
    }

    /// Fails the test unless program, profile and plan are what they were, and nothing else was left in the folders beside `expected`.
    #[track_caller]
    pub(super) fn check_untouched(&self, expected: &[&str]) {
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
