//! `check`, `test`, `fix` and `api` take the same options of searches and reports, and honor them.

use super::sandbox::{LOST_UPDATE, Sandbox, compiled};

/// No assertion notices its data race, and the race loses no update.
const QUIET_RACE: &str = "#include <pthread.h>
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int level;
static void *raise_level(void *unused) {
  pthread_mutex_lock(&mutex);
  level++;
  pthread_mutex_unlock(&mutex);
  return unused;
}
static int peek(void) {
  int seen = level;
  return seen;
}
int main(void) {
  pthread_t t;
  pthread_create(&t, NULL, raise_level, NULL);
  int seen = peek();
  pthread_join(t, NULL);
  return seen > 1;
}
";

#[test]
fn each_command_has_them_all() {
    let search = ["--timeout", "--max-schedules", "--step-timeout", "--jobs", "--seed", "--races", "--memory-model", "--max-stall"];
    for command in ["check", "test", "fix", "api", "cargo test"] {
        Sandbox::new().shell(&format!("atomfix {command} --help-all")).has(0, &search).has(0, &["--json", "--junit", "--sarif", "--html"]);
    }
    Sandbox::new().shell("atomfix replay --help-all; atomfix harden --help-all").has(0, &["--gdb", "--no-opt"]);
}

#[test]
fn check_and_fix_write_every_report() {
    for (command, code, failures) in [("check ./app", 1, 1), ("fix ./app --patch app.patch -j 1", 0, 0), ("fix ./app -o fixed", 0, 0)] {
        let sandbox = compiled(LOST_UPDATE);
        sandbox.shell(&format!("atomfix {command} --sarif absent/out")).refused("absent/out");
        sandbox.shell(&format!("atomfix {command} --junit out.xml --sarif out.sarif --html out.html")).has(code, &[]);
        let log: serde_json::Value = serde_json::from_str(&sandbox.read("out.sarif")).expect("JSON");
        assert!(log["runs"][0]["results"][0]["locations"].to_string().contains("app.c"), "{command}: {log}");
        assert!(sandbox.read("out.html").contains("fill == 2"), "{command}");
        assert!(sandbox.read("out.xml").contains(&format!("failures=\"{failures}\"")), "{command}");
    }
}

#[test]
fn a_patch_removes_a_data_race_that_counts() {
    let sandbox = compiled(QUIET_RACE);
    sandbox.shell("atomfix fix ./app --races -o fixed").has(2, &["--races", "cannot be used with"]);
    sandbox.shell("atomfix test ./app --races --fix").has(1, &["+  pthread_mutex_lock(&mutex);", "verified patches for 1 of 1 bug"]);
}

#[test]
fn a_patch_is_searched_with_the_given_stall() {
    // A stall of 20 ms loses the update. The variable is atomic, so there is no data race to patch.
    let sandbox = compiled(&LOST_UPDATE.replace("static int fill", "static _Atomic int fill"));
    sandbox.shell("atomfix fix ./app --patch app.patch").has(0, &["1 of 1 bug"]);
    sandbox.shell("atomfix fix ./app --patch none.patch --max-stall 0.01").has(0, &[]);
    assert_eq!(sandbox.read("none.patch"), "");
}

#[test]
fn api_stalls_a_thread_only_if_asked() {
    let sandbox = Sandbox::new();
    let header = "#include <assert.h>\n#include <pthread.h>\n#include <stdlib.h>\n#include <time.h>
typedef struct { pthread_mutex_t mutex; int count; } tally;
static inline tally *tally_new(void) { return calloc(1, sizeof(tally)); }
static inline int tally_add(tally *own) {
  struct timespec soon = {time(0) + 2};
  int error = pthread_mutex_timedlock(&own->mutex, &soon);
  assert(!error);
  int count = ++own->count;
  pthread_mutex_unlock(&own->mutex);
  return count;
}\n";
    sandbox.write("tally.h", header);
    sandbox.shell("atomfix api tally.h --max-scenarios 20").has(0, &["PASS"]);
    sandbox.shell("atomfix api tally.h --max-scenarios 20 --max-stall 5").has(1, &["!error"]);
}
