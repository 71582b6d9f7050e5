//! What the tests of exploration do in their sandboxes.

use std::fs;
use std::process::Command;

use model::report::{CheckResult, Report};

pub(crate) use crate::command::Said;
use crate::command::said;
pub(crate) use crate::sandbox::Sandbox;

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

impl Sandbox {
    /// Runs `atomfix test`, [`BOUNDED`].
    pub(crate) fn test(&self, arguments: &str) -> Said {
        self.shell(&format!("atomfix test {BOUNDED} {arguments}"))
    }

    /// Runs `atomfix`, and sends it SIGINT after a second.
    pub(crate) fn interrupted(&self, arguments: &[&str]) -> Said {
        let mut command = Command::new("timeout");
        command.args(["--preserve-status", "--signal=INT", "--kill-after=30", "1", env!("CARGO_BIN_EXE_atomfix")]).args(arguments);
        said(command.current_dir(self.folder()))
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
