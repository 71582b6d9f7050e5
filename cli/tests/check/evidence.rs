//! The class of a pair follows from the evidence against it.

use crate::check::sandbox::{Sandbox, compiled};

/// Two threads call `step` so many times, the second of them late. `MEMBERS`, `STEP` and `CHECK` are filled in.
const TWO_THREADS: &str = "#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
static struct MEMBERS state;
static long rounds = 2;
static __attribute__((noinline)) void step(void) { STEP }
static void *work(void *late) { if (late) usleep(2000); for (long i = 0; i < rounds; i++) step(); return 0; }
int main(int count, char **v) {
    pthread_t t;
    if (count > 1) rounds = atol(v[1]);
    pthread_create(&t, 0, work, &t);
    work(0);
    pthread_join(t, 0);
    assert(CHECK);
}
";

fn two_threads(members: &str, step: &str, check: &str) -> Sandbox {
    compiled(&TWO_THREADS.replace("MEMBERS", members).replace("STEP", step).replace("CHECK", check))
}

const PROFILE: &str = "atomfix profile ./app --seed 1 --no-experiments --runs 4";

#[test]
fn a_hot_lost_update_gets_its_atomic_instruction() {
    let sandbox = two_threads("{ long n; }", "state.n++;", "1");
    sandbox.shell(&format!("{PROFILE} -- 3000000; atomfix infer ./app")).has(0, &["1 repair, always on", "by an atomic instruction"]);
}

#[test]
fn a_race_that_no_failure_shows_gets_no_lock_that_is_always_on() {
    let misaligned = two_threads("__attribute__((packed)) { char tag; long n; }", "state.n++;", "1");
    for sandbox in [misaligned, two_threads("{ long n; }", "if (!state.n) state.n = getpid();", "1")] {
        let harden = "atomfix harden ./app -o hard; atomfix harden ./app --plan app.atomfix/plan.toml -o again; ./hard";
        let said = sandbox.shell(&format!("{PROFILE}; {harden}")).has(0, &["paused beyond"]);
        assert!(!said.out.contains("always on"), "{}", said.out);
    }
}

#[test]
fn a_cursor_that_is_used_advanced_and_wrapped_is_one_repair() {
    let step = "assert(state.n < 2); ++state.n; if (state.n >= 2) state.n = 0;";
    let sandbox = two_threads("{ long n; }", step, "state.n == 0");
    let script = "atomfix harden ./app --max-overhead 0 -o hard; atomfix check ./hard --require-complete";
    sandbox.shell(&format!("{PROFILE}; {script}")).has(0, &["1 repair, always on", "gone"]);
}
