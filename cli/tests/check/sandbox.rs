//! A folder of its own for each test, and commands in it that have a time limit.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use model::report::{CheckResult, Report};
use tempfile::TempDir;

pub(crate) use crate::command::Said;
use crate::command::{limited, said};

/// Seconds after which a command counts as hung.
const LIMIT: &str = "300";

/// Schedules bound every search, and time only guards against a hang.
pub(crate) const BOUNDED: &str = "--max-schedules 300 --timeout 250";

/// Two threads add one each, without a lock; the second is late in nearly every plain run.
pub(crate) const LOST_UPDATE: &str = "#include <assert.h>
#include <pthread.h>
#include <unistd.h>
static int fill;
static void *append(void *wait) {
  if (wait) usleep(20000);
  int at = fill;
  fill = at + 1;
  return NULL;
}
int main(void) {
  pthread_t t;
  pthread_create(&t, NULL, append, &fill);
  append(NULL);
  pthread_join(t, NULL);
  assert(fill == 2);
}
";

/// A folder that is removed at the end.
pub(crate) struct Sandbox {
    folder: TempDir,
}

impl Sandbox {
    /// An empty folder.
    pub(crate) fn new() -> Self {
        Self { folder: crate::fixture::folder() }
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

    /// Runs `atomfix`.
    pub(crate) fn atomfix(&self, arguments: &[&str]) -> Said {
        self.run(env!("CARGO_BIN_EXE_atomfix"), arguments)
    }

    /// Runs a shell script in which `atomfix` is a command. It ends at the first command that fails.
    pub(crate) fn shell(&self, script: &str) -> Said {
        let folder = Path::new(env!("CARGO_BIN_EXE_atomfix")).parent().expect("a folder");
        self.run("sh", &["-ec", &format!("PATH='{}':$PATH\n{script}", folder.display())])
    }

    /// Runs `atomfix test`, [`BOUNDED`].
    pub(crate) fn test(&self, arguments: &str) -> Said {
        self.shell(&format!("atomfix test {BOUNDED} {arguments}"))
    }

    /// Runs another command.
    pub(crate) fn run(&self, program: &str, arguments: &[&str]) -> Said {
        said(limited(LIMIT, program).args(arguments).current_dir(self.folder.path()))
    }

    /// Runs `atomfix`, and sends it SIGINT after a second.
    pub(crate) fn interrupted(&self, arguments: &[&str]) -> Said {
        let mut command = Command::new("timeout");
        command.args(["--preserve-status", "--signal=INT", "--kill-after=30", "1", env!("CARGO_BIN_EXE_atomfix")]).args(arguments);
        said(command.current_dir(self.folder.path()))
    }

    /// Compiles a source file to `app`.
    pub(crate) fn compile(&self, source: &str, content: &str, flags: &[&str]) {
        self.write(source, content);
        let driver = if source.ends_with(".cpp") { "c++" } else { "cc" };
        let said = self.atomfix(&[&[driver, "-O1", "-g", source, "-o", "app", "-pthread"], flags].concat());
        assert_eq!(said.code, 0, "{source}: {}", said.err);
    }

    /// The schedules that `check` has stored, in order.
    pub(crate) fn schedules(&self) -> Vec<String> {
        let Ok(entries) = fs::read_dir(self.path("app.atomfix/schedules")) else { return Vec::new() };
        let mut names: Vec<String> =
            entries.map(|entry| format!("app.atomfix/schedules/{}", entry.expect("an entry").file_name().display())).collect();
        names.sort();
        names
    }
}

/// A sandbox in which this C source is `app`.
pub(crate) fn compiled(source: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", source, &[]);
    sandbox
}

/// Explores `app`.
#[track_caller]
pub(crate) fn check(sandbox: &Sandbox, options: &str) -> CheckResult {
    let said = sandbox.shell(&format!("atomfix check ./app --json result.json {options}"));
    assert!(matches!(said.code, 0 | 1), "{options}: {said:?}");
    report(sandbox, "result.json")
}

/// The named build's result in a JSON report.
pub(crate) fn report(sandbox: &Sandbox, file: &str) -> CheckResult {
    serde_json::from_str::<Report>(&sandbox.read(file)).expect("a report").results.pop().expect("a result")
}
