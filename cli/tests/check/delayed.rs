//! Workloads that pass by themselves, and fail only under the recorder.

use super::loads::{UNLOCKED, library, passes};
use super::sandbox::Sandbox;

/// Its threads draw numbers, and each must come once. They overlap only if they are recorded.
const WORKLOAD: &str = r#"#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
long take(void);
static _Atomic char drawn[1 << 17];
static pthread_barrier_t start;
static void *draw(void *none) {
  pthread_barrier_wait(&start);
  for (int i = 0; i < 10000; i++)
    if (drawn[take()]++) _exit(1);
  return none;
}
int main(void) {
  int is_recorded = getenv("ATOMFIX_RECORD") != 0, count = is_recorded ? 3 : 1;
  pthread_t threads[3];
  pthread_barrier_init(&start, 0, count);
  for (int i = 0; i < count; i++) pthread_create(&threads[i], 0, draw, 0);
  for (int i = 0; i < count; i++) pthread_join(threads[i], 0);
  return is_recorded * STATUS;
}
"#;

/// `status` is that of a recorded run whose numbers are right.
fn with_workload(code: &str, status: u8) -> Sandbox {
    let sandbox = library(code);
    sandbox.write("light.c", WORKLOAD);
    let link = "-L. -ln -Wl,--enable-new-dtags,-rpath,$PWD";
    sandbox.shell(&format!("atomfix cc -O2 -pthread -DSTATUS={status} light.c -o light {link}; ./light")).good();
    sandbox
}

#[test]
fn a_workload_that_fails_every_recorded_run_gets_the_repair_of_a_load() {
    for target in ["libn.so -- ./light", "./light --runs 3", "--project . -- sh -c './light || false'"] {
        let sandbox = with_workload(UNLOCKED, 0);
        let said = sandbox.shell(&format!("atomfix profile {target}"));
        said.has(0, &["0 runs passed", "for next in", "after:  0 of ", "with injected delays", "libn.so -o OUT"]);
        sandbox.shell("atomfix harden libn.so -o dist/libn.so").has(0, &["1 repair, always on"]);
        passes(&sandbox, "load");
    }
}

#[test]
fn fix_takes_a_long_command_for_a_load_though_its_plain_runs_pass() {
    let sandbox = with_workload(UNLOCKED, 0);
    let said = sandbox.shell("atomfix fix libn.so -o dist/libn.so --timeout 250 --json fix.json -- ./light 2>&1");
    said.has(0, &["taking this for a stress load", "with injected delays", "dist/libn.so: repaired"]);
    let json: serde_json::Value = serde_json::from_str(&sandbox.read("fix.json")).expect("JSON");
    assert_eq!(json["results"][0]["load"]["delayed"], true);
    passes(&sandbox, "load");
}

#[test]
fn a_correct_library_gets_no_lock_because_its_workload_dislikes_the_recorder() {
    let sandbox = with_workload("static long next;\nlong take(void) { long own; LOCKED(own = next++); return own; }\n", 1);
    sandbox.shell("atomfix profile libn.so -- ./light").refused("no run passed");
    assert!(!sandbox.path("libn.so.atomfix/witnesses.toml").exists());
}

#[test]
fn a_long_load_is_no_test_because_a_plain_run_passes_and_the_recorded_ones_fail_early() {
    let sandbox = library(UNLOCKED);
    let every_other_run = "count = is_recorded || getentropy(drawn, 1) || (drawn[0] & 1) ? 3 : 1; drawn[0] = 0;";
    let code = WORKLOAD.replace("count = is_recorded ? 3 : 1;", every_other_run);
    sandbox.write("load.c", code.replace("i < 10000", "i < (getenv(\"ATOMFIX_RECORD\") ? 100 : 10000)"));
    sandbox.shell("atomfix cc -w -O2 -pthread -DSTATUS=1 load.c -o load -L. -ln -Wl,--enable-new-dtags,-rpath,$PWD").good();
    let said = sandbox.shell("atomfix fix libn.so -o dist/libn.so --timeout 250 -- ./load");
    assert!(said.err.contains("taking this for a stress load"), "{said:?}");
}
