//! `harden` runs the hardened file under the profiled command before it writes it.

use serde_json::Value;

use crate::check::sandbox::Sandbox;

/// Appends to `runs`. Its threads lose an update, unless the file `idle` exists; it fails if `picky` does and its code has locks.
const PROGRAM: &str = "#include <pthread.h>
#include <stdio.h>
#include <unistd.h>
extern char __atomfix_locks[] __attribute__((weak));
static struct __attribute__((packed)) { char tag; long count; } totals;
static void *work(void *unused) { totals.count++; return unused; }
int main(void) {
    FILE *runs = fopen(\"runs\", \"a\");
    fputs(\"ran\\n\", runs), fclose(runs);
    if (!access(\"picky\", F_OK)) return __atomfix_locks != 0;
    if (!access(\"idle\", F_OK)) return 0;
    pthread_t other;
    pthread_create(&other, 0, work, 0);
    work(0);
    pthread_join(other, 0);
    return totals.count != 2;
}
";

fn profiled(command: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", PROGRAM, &[]);
    sandbox.shell(&format!("atomfix profile ./app --seed 1 {command}; cp app original; cp runs before")).has(0, &[]);
    sandbox
}

fn tried(sandbox: &Sandbox) -> Value {
    serde_json::from_str::<Value>(&sandbox.read("out.json")).expect("JSON")["results"][0]["tried"].clone()
}

#[test]
fn the_file_runs_in_the_place_of_its_original_and_changes_nothing() {
    let sandbox = profiled("--swap --runs 5 --no-experiments -- sh -c './app; ./app; true'");
    sandbox.shell("atomfix harden ./app -o app.hard --json out.json").has(0, &["tried under the profiled command: passes\n"]);
    assert_eq!(tried(&sandbox)["processes"], 2);
    sandbox.shell("cmp app original; cmp runs before; [ ! -e app.hardened ]").has(0, &[]);
    for flag in ["--no-experiments", "--no-sandbox"] {
        sandbox.shell(&format!("atomfix harden ./app -o app.hard --json out.json {flag}")).has(0, &[]);
        assert_eq!(tried(&sandbox), Value::Null, "{flag}");
    }
}

#[test]
fn a_file_whose_test_has_lost_its_folder_is_hardened_untried() {
    let sandbox = Sandbox::new();
    sandbox.write("app.c", PROGRAM);
    sandbox.shell("mkdir a; cd a; atomfix cc -g -O2 -pthread ../app.c -o app; atomfix profile ./app --seed 1").has(0, &[]);
    sandbox.shell("mv a b; atomfix harden b/app -o app.hard --json out.json 2>&1; ./app.hard").has(0, &["not tried", "1 repair"]);
    assert_eq!(tried(&sandbox), Value::Null);
}

#[test]
fn a_repair_that_is_never_acquired_is_not_called_repaired_and_a_file_that_fails_is_not_written() {
    let sandbox = profiled("");
    sandbox.shell("atomfix harden ./app -o app.hard; echo earlier >> app.hard; cp app.hard earlier").has(0, &["repaired: exit-status"]);
    let idle = sandbox.shell("touch idle; atomfix harden ./app -o other").has(0, &["was never acquired", "not confirmed"]);
    let says = ["FAILS, and passes with the original", "not confirmed", "app.hard was not written", "app.atomfix/failed/app"];
    let picky = sandbox.shell("touch picky; atomfix harden ./app -o app.hard --json out.json").has(1, &says);
    assert!(!idle.out.contains("repaired:") && !picky.out.contains("repaired:"), "{idle:?} {picky:?}");
    assert_eq!(tried(&sandbox)["ending"], "failed");
    sandbox.shell("cmp app.hard earlier; cmp app.atomfix/failed/app other; rm idle picky").good();
    sandbox.shell("atomfix check app.atomfix/failed/app").has(0, &["1 failure gone"]);
}

#[test]
fn a_precaution_around_a_barrier_that_spins_in_a_library_pauses_before_it_is_revoked() {
    let sandbox = Sandbox::new();
    sandbox.write("barrier.c", "static _Atomic int arrived;\nvoid meet(int times) { arrived++; while (arrived < 2 * times) {} }\n");
    let program = "#include <pthread.h>
        void meet(int);
        static long phase;
        static void *work(void *unused) {
            long seen = phase;
            meet(1);
            phase = seen + 1;
            return 0;
        }
        int main(void) { pthread_t t; pthread_create(&t, 0, work, 0); work(0); pthread_join(t, 0); }";
    sandbox.write("app.c", program);
    let build = "cc -O1 -shared -fPIC barrier.c -o libbarrier.so; atomfix cc -g -O1 -pthread app.c -L. -lbarrier -Wl,-rpath,$PWD -o app";
    sandbox.shell(&format!("{build}; atomfix profile ./app --runs 4 --no-experiments")).has(0, &[]);
    sandbox.shell("atomfix harden ./app -o app.hard").has(0, &["tried under the profiled command: passes"]);
    let said = sandbox.shell("ATOMFIX_OPTIONS=stats=1 ./app.hard").has(0, &[]);
    assert!(!said.err.contains("spinning") && said.err.contains("pauses=1"), "{}", said.err);
}

#[test]
fn a_failure_that_profile_left_is_repeated_until_a_profile_finds_none() {
    let program = "#include <pthread.h>
        static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
        static pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
        static void *signals(void *unused) { return pthread_cond_signal(&condition), unused; }
        int main(int count, char **words) {
            pthread_t other;
            pthread_mutex_lock(&mutex);
            pthread_create(&other, 0, signals, 0);
            if (count == 1) pthread_cond_wait(&condition, &mutex);
            pthread_mutex_unlock(&mutex);
            return pthread_join(other, 0);
        }";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", program, &[]);
    let left = "found by `profile`, and not repaired: lost-wake-up";
    sandbox.shell("atomfix profile ./app --seed 1 > log; atomfix harden ./app -o hard --no-experiments").has(0, &[left]);
    sandbox.shell("atomfix infer ./app").has(0, &[left]);
    assert!(!sandbox.shell("atomfix profile ./app -- calm > log; atomfix infer ./app").has(0, &[]).out.contains(left));
}
