//! `atomfix test` on what ordinary suites have: stress tests, slow starts, their own locks, older files, and sources in other encodings.

use crate::check::sandbox::{Sandbox, compiled};

pub(super) fn built(name: &str, flags: &[&str]) -> Sandbox {
    let (sandbox, path) = (Sandbox::new(), format!("{}/tests/ordinary/{name}", env!("CARGO_MANIFEST_DIR")));
    sandbox.compile(name, &std::fs::read_to_string(path).expect("a program"), flags);
    sandbox
}

#[test]
fn a_stress_test_gets_sampled_steps_and_its_failure_replays() {
    let sandbox = built("block_queue.c", &[]);
    sandbox.shell("atomfix test ./app --timeout 250 --max-schedules 50").has(1, &["FAIL", "assert at block_queue.c:"]);
    sandbox.shell("atomfix replay app.atomfix/tests/*/*.schedule").has(1, &["the same failure as recorded"]);
    built("block_queue.c", &["-DFIXED"])
        .shell("atomfix test ./app --timeout 250 --max-schedules 2")
        .has(0, &["PASS", "steps were sampled"]);
}

#[test]
fn a_stress_test_that_runs_for_a_time_gets_its_work_done() {
    built("timed_stress.c", &[]).shell("atomfix test ./app --timeout 250 --max-schedules 1").has(0, &["PASS", "steps were sampled"]);
}

#[test]
fn slow_starts_leave_a_small_test_its_time() {
    let sandbox = built("slow_start.c", &[]);
    let slow: String = (0..8).map(|number| format!("add_test(slow{number} app stress)\n")).collect();
    sandbox.write("CTestTestfile.cmake", slow + "add_test(tiny app small)\n");
    let said = sandbox.shell("atomfix test . --timeout 8").has(1, &["explored 1 of 9 threaded tests"]);
    assert!(said.out.lines().next().is_some_and(|first| first.contains("FAIL") && first.contains("tiny")), "{}", said.out);
}

#[test]
fn a_test_that_is_stopped_before_main_has_run_out_of_time() {
    let sandbox = compiled("__attribute__((constructor)) static void slow(void) { for (;;) __asm__(\"\"); }\nint main(void) {}\n");
    sandbox.shell("atomfix test ./app --timeout 1").has(4, &["its time ran out before its first run ended"]);
}

#[test]
fn too_small_a_share_of_explored_tests_is_no_success() {
    let sandbox = compiled(
        "#include <pthread.h>\nstatic void *idle(void *p) { return p; }
int main(int count, char **words) { pthread_t t; return count > 1 || pthread_create(&t, 0, idle, 0) || pthread_join(t, 0); }\n",
    );
    sandbox.write("CTestTestfile.cmake", "add_test(threaded app)\nadd_test(broken app fails)\n");
    sandbox.test(". --require-explored 50").has(0, &["explored 1 of 2 threaded tests"]);
    sandbox.test(". --require-explored 51 2>&1").has(4, &["only 1 of 2 threaded tests were explored"]);
}

#[test]
fn every_report_has_the_races_that_the_terminal_lists() {
    let sandbox = compiled(
        "#include <pthread.h>\nint served;\nstatic void *serve(void *p) { served++; return p; }
int main(void) { pthread_t t; pthread_create(&t, 0, serve, 0), serve(0); return pthread_join(t, 0); }\n",
    );
    sandbox.test("./app --html out.html --sarif out.sarif --junit out.xml").has(0, &["data race on served"]);
    for file in ["out.html", "out.sarif", "out.xml"] {
        assert!(sandbox.read(file).contains("data race on served"), "{file}");
    }
}

const SPLIT_UPDATE: &str = "#include <assert.h>\n#include <pthread.h>
static _Atomic int count;
static void *add(void *unused) { return count = count + 1, unused; }
int main(void) { pthread_t other; pthread_create(&other, 0, add, 0), add(0), pthread_join(other, 0);
  assert(count == 2); }\n";

#[test]
fn a_source_in_latin_1_is_quoted_and_its_known_failure_survives_an_edit() {
    let sandbox = Sandbox::new();
    let build = |comment: &[u8]| {
        sandbox.write("app.c", [comment, SPLIT_UPDATE.as_bytes()].concat());
        sandbox.shell("atomfix cc -g -O1 -pthread app.c -o app").has(0, &[]);
    };
    build(b"// caf\xe9\n");
    sandbox.test("./app").has(1, &["assert("]);
    sandbox.test("./app --known-failures known.toml --record-failures").has(0, &["KNOWN"]);
    build(b"// caf\xe9\n// One more line.\n");
    sandbox.test("./app --known-failures known.toml").has(0, &["KNOWN"]);
}

#[test]
fn another_thread_can_come_before_an_inline_try_lock() {
    let sandbox = built("latch.c", &[]);
    sandbox.write("atomfix.toml", "[[mutex]]\nlock = \"latch_enter\"\nunlock = \"latch_leave\"\ntry-lock = \"latch_try\"\n");
    sandbox.test("./app").has(1, &["FAIL", "configuration"]);
    sandbox.shell("atomfix replay app.atomfix/tests/*/*.schedule").has(1, &["the same failure as recorded"]);
}

#[test]
fn a_mapping_of_an_older_file_shows_what_is_written_later() {
    let sandbox = built("mapped_index.c", &[]);
    sandbox.write("index", [0; 4096]);
    sandbox.test("./app").has(0, &["PASS"]);
}

#[test]
fn a_longer_sleep_of_another_thread_hides_no_lost_wake_up() {
    let sandbox = compiled(
        "#include <pthread.h>\n#include <time.h>\n#include <unistd.h>
static pthread_mutex_t m; static pthread_cond_t c; static _Atomic int open;
static void *nap(void *p) { return sleep(600), p; }
static void *let_in(void *p) { return open = 1, pthread_cond_broadcast(&c), p; }
int main(void) { pthread_t t; pthread_create(&t, 0, nap, 0), pthread_create(&t, 0, let_in, 0), pthread_mutex_lock(&m);
  while (!open) pthread_cond_timedwait(&c, &m, &(struct timespec){time(0) + 60});
  return pthread_join(t, 0); }\n",
    );
    sandbox.test("./app").has(1, &["FAIL", "lost-wake-up"]);
}

#[test]
fn without_a_sandbox_what_a_cut_execution_leaves_is_no_failure() {
    let sandbox = built("scratch_folder.c", &[]);
    sandbox.shell("atomfix check ./app --no-sandbox --until-failure --timeout 250").has(2, &["has changed external state"]);
}

#[test]
fn a_mutex_that_no_test_has_gets_a_warning() {
    let sandbox = compiled("void enter(int *m) {} void leave(int *m) {} int main(void) { int m; enter(&m), leave(&m); }\n");
    sandbox.write("atomfix.toml", "[[mutex]]\nlock = \"enter\"\nunlock = \"leaf\"\n");
    assert!(!sandbox.test("./app").has(4, &["[[mutex]] names leaf"]).err.contains("names enter"));
}

#[test]
fn a_hang_that_needs_equal_time_stamps_is_a_matter_of_timing() {
    let sandbox = compiled(
        "#include <pthread.h>\n#include <semaphore.h>\n#include <time.h>\nstatic long before; static sem_t later;
static long now(void) { struct timespec t; return clock_gettime(CLOCK_MONOTONIC, &t), t.tv_nsec; }
static void *look(void *p) { if (now() != before) sem_post(&later); return p; }
int main(void) { pthread_t t; before = now(), pthread_create(&t, 0, look, 0), sem_wait(&later); return pthread_join(t, 0); }\n",
    );
    sandbox.test("./app").has(0, &["TIMING"]);
}

#[test]
fn a_failure_behind_sampled_locks_replays() {
    let sandbox = built("late_update.c", &[]);
    sandbox.shell("atomfix test ./app --timeout 250 --max-schedules 100").has(1, &["FAIL", "total == 2"]);
    sandbox.shell("atomfix replay app.atomfix/tests/*/*.schedule").has(1, &["the same failure as recorded"]);
}

#[test]
fn a_profile_repairs_what_only_sampled_steps_reach() {
    built("late_update.c", &[])
        .shell("atomfix profile ./app --seed 1 && atomfix harden ./app -o hard -v")
        .has(0, &["a forced interleaving fails the test", "1 repair, always on"]);
}

#[test]
fn a_stress_test_that_fails_early_in_every_random_schedule_has_a_bug() {
    let sandbox = compiled(
        "#include <assert.h>\n#include <pthread.h>\nstatic _Atomic int inside;
static void *work(void *p) { for (int i = 0; i < 1000000; i++) { int others = inside++; inside--; assert(!others || i < 20000); } return p; }
int main(void) { pthread_t t; pthread_create(&t, 0, work, 0), work(0); return pthread_join(t, 0); }\n",
    );
    let said = sandbox.test("./app").has(1, &["FAIL"]);
    assert!(!said.out.contains("plain run"), "{}", said.out);
}
