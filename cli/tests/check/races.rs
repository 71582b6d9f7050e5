//! Data races on request, and atomicity violations by the name of what is violated.

use serde_json::Value;

use crate::check::sandbox::{LOST_UPDATE, Sandbox, check};

const RACY: &str = "#include <pthread.h>
#include <stdatomic.h>
static int plain, guarded;
static atomic_int flag;
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static void *other(void *p) {
  pthread_mutex_lock(&m);
  guarded++;
  pthread_mutex_unlock(&m);
  flag = 1;
#ifdef RACE
  plain++;
#endif
  return p;
}
int main(void) {
  pthread_t t;
  plain = 1;
  pthread_create(&t, NULL, other, NULL);
  pthread_mutex_lock(&m);
  guarded++;
  pthread_mutex_unlock(&m);
  int seen = flag;
#ifdef RACE
  int read = plain;
#endif
  pthread_join(t, NULL);
  plain = 2;
  return seen > 1;
}
";

#[test]
fn races_are_reported_on_request_with_both_places() {
    for driver in ["restore", "fork"] {
        let sandbox = Sandbox::new();
        sandbox.compile("app.c", RACY, &["-DRACE"]);
        assert_eq!(sandbox.atomfix(&["check", "./app", "--driver", driver]).code, 0);
        let said = sandbox.atomfix(&["check", "./app", "--races", "--driver", driver, "--json", "result.json"]);
        assert_eq!(said.code, 1, "{}{}", said.out, said.err);
        assert!(said.out.contains("data-race: nothing orders the accesses at app.c:"), "{}", said.out);
        assert!(said.out.contains("t1 writes at app.c:12"), "{}", said.out);
        assert!(said.out.contains("t0 reads at app.c:25"), "{}", said.out);
        let report: Value = serde_json::from_str(&sandbox.read("result.json")).expect("JSON");
        assert_eq!(report["results"][0]["failures"].as_array().map(Vec::len), Some(1), "{report}");
        for schedule in sandbox.schedules() {
            let said = sandbox.atomfix(&["replay", &schedule]);
            assert!(said.out.contains("plain"), "{}{}", said.out, said.err);
            assert_eq!(said.code, 1, "{}{}", said.out, said.err);
        }
    }
}

#[test]
fn a_search_for_the_first_failure_ends_at_a_race() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", RACY, &["-DRACE"]);
    for search in ["", "--strategy pos", "--strategy pos -j 2", "--strategy racefuzzer"] {
        let result = check(&sandbox, &format!("--races --until-failure --max-schedules 5000 {search}"));
        assert!(result.failures.len() == 1 && result.schedules < 20, "{search}: {result:?}");
        sandbox.shell(&format!("atomfix replay {}", result.failures[0].schedule)).has(1, &["reproduced"]);
    }
}

#[test]
fn synchronized_programs_have_no_races() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", RACY, &[]);
    let said = sandbox.atomfix(&["check", "./app", "--races", "--require-complete"]);
    assert_eq!(said.code, 0, "{}{}", said.out, said.err);
}

/// A thread that is past its first spell writes a variable twice, and nothing orders the second write before the initial thread's read.
const WRITES_TWICE: &str = "#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#define IS(text) !strcmp(name, text)
void AnnotateIgnoreWritesBegin(const char *file, int line) {}
void AnnotateIgnoreWritesEnd(const char *file, int line) {}
void AnnotateHappensBefore(const char *file, int line, void *object) {}
void AnnotateHappensAfter(const char *file, int line, void *object) {}
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static volatile int *_Atomic shown;
static void *idle(void *name) { return name; }
static void *work(void *name) {
  volatile int *x = calloc(2, sizeof *x);
  for (int n = 0; n < 3000; n++) x[1]++;
  if (IS(\"heeded\")) AnnotateIgnoreWritesBegin(0, 0);
  *x = 1;
  if (IS(\"heeded\")) AnnotateIgnoreWritesEnd(0, 0);
  if (IS(\"unlocked\")) pthread_mutex_lock(&m), pthread_mutex_unlock(&m);
  if (IS(\"fenced\")) atomic_thread_fence(memory_order_release);
  if (IS(\"annotated\")) AnnotateHappensBefore(0, 0, &m);
  if (IS(\"allocated\")) free((void *)x), x = malloc(2 * sizeof *x);
  *x = 2;
  atomic_store_explicit(&shown, x, memory_order_relaxed);
  return name;
}
int main(int argc, char **argv) {
  pthread_t t;
  pthread_create(&t, 0, idle, 0), pthread_join(t, 0);
  pthread_create(&t, 0, work, argv[1]);
  while (!shown) {}
  pthread_mutex_lock(&m), pthread_mutex_unlock(&m), AnnotateHappensAfter(0, 0, &m);
  int read = *shown;
  pthread_join(t, 0);
}
";

#[test]
fn one_schedule_shows_the_race_of_a_repeated_write_and_replays_it() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", WRITES_TWICE, &[]);
    for (between, line) in [("nothing", 17), ("heeded", 23), ("unlocked", 23), ("fenced", 23), ("annotated", 23), ("allocated", 23)] {
        let search = "rm -rf app.atomfix/schedules; atomfix check ./app --races --strategy random --max-schedules 1 --memory-model sc";
        sandbox.shell(&format!("{search} -- {between}")).has(1, &[&format!("writes at app.c:{line}"), "t0 reads at app.c:33"]);
        sandbox.shell("atomfix replay app.atomfix/schedules/*.schedule").has(1, &["reproduced: the same failure"]);
    }
}

#[test]
fn a_suppressed_write_does_not_stand_for_its_repetition() {
    let sandbox = Sandbox::new();
    let source = WRITES_TWICE
        .replace("  *x = 1;", "  known(x);")
        .replace("static void *idle", "void known(volatile int *x) { *x = 1; } static void *idle");
    sandbox.compile("app.c", &source, &[]);
    sandbox.write("known", "race:^known$\n");
    sandbox.shell("TSAN_OPTIONS=suppressions=known atomfix test ./app --max-schedules 1 -- nothing").has(0, &["in work at app.c:23"]);
}

#[test]
fn a_failure_names_the_pair_that_no_passing_run_interleaved() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", LOST_UPDATE, &[]);
    assert_eq!(sandbox.atomfix(&["profile", "./app", "--seed", "1", "--no-experiments", "--runs", "10"]).code, 0);
    let said = sandbox.atomfix(&["check", "./app", "--json", "result.json"]);
    assert_eq!(said.code, 1, "{}{}", said.out, said.err);
    let report: Value = serde_json::from_str(&sandbox.read("result.json")).expect("JSON");
    let violation = report["results"][0]["failures"][0]["violations"][0].as_str().unwrap_or_default();
    assert!(violation.starts_with("fill: t"), "{violation}");
    for place in ["read app.c:7", "write app.c:8", "which no passing run showed"] {
        assert!(violation.contains(place), "{violation}");
    }
    let replayed = sandbox.atomfix(&["replay", &sandbox.schedules()[0]]);
    assert!(replayed.out.contains("read fill (app.c:7"), "{}", replayed.out);
}

#[test]
fn behaviors_that_a_build_has_lost_are_named() {
    let source = "#include <pthread.h>
#include <stdio.h>
static int x;
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static void *step(void *p) {
  if (LOCK) pthread_mutex_lock(&m);
  int y = x;
  x = y + 1;
  if (LOCK) pthread_mutex_unlock(&m);
  return p;
}
int main(void) {
  pthread_t t;
  pthread_create(&t, NULL, step, NULL);
  step(NULL);
  pthread_join(t, NULL);
  printf(\"x is %d\\n\", x);
}
";
    let sandbox = Sandbox::new();
    sandbox.write("app.c", source);
    for (lock, program) in [("-DLOCK=0", "before"), ("-DLOCK=1", "after")] {
        assert_eq!(sandbox.atomfix(&["cc", "-g", lock, "app.c", "-o", program, "-pthread"]).code, 0);
    }
    let said = sandbox.atomfix(&["check", "./after", "--against", "./before"]);
    assert_eq!(said.code, 0, "{}{}", said.out, said.err);
    let line = said.out.lines().find(|line| line.contains("\"x is 1\"")).unwrap_or_default();
    assert!(line.ends_with("lost"), "{}", said.out);
    assert!(!said.out.contains("NEW"), "{}", said.out);
}

#[test]
fn data_handed_over_by_atomics_has_no_race_in_a_long_profile() {
    let source = "#include <pthread.h>
#include <sched.h>
_Atomic long turn; long data[64];
void *work(void *me) {
  for (int round = 0; round < 200; round++) {
    while (turn != (long)me) sched_yield();
    for (int i = 0; i < 200000; i++) data[i % 64]++;
    turn = !me;
  }
  return 0;
}
int main(void) { pthread_t t; pthread_create(&t, 0, work, (void *)1); work(0); pthread_join(t, 0); }
";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", source, &[]);
    let said = sandbox.shell("atomfix profile ./app --seed 1 --no-experiments --runs 4; atomfix infer ./app").has(0, &[]);
    assert!(!said.out.contains("data race"), "{}", said.out);
}

#[test]
fn a_signal_handler_that_waits_for_another_thread_does_not_hang_the_recorder() {
    let source = "#include <pthread.h>
#include <signal.h>
#include <unistd.h>
int ends[2], n; _Atomic int done, caught;
void wait_for_main(int s) { char c; caught++; read(ends[0], &c, 1); }
void *work(void *p) { while (!done) n++; return p; }
int main(void) {
  pthread_t t; pipe(ends); signal(SIGUSR1, wait_for_main); pthread_create(&t, 0, work, 0);
  for (int i = 0; i < 8; i++) { usleep(50); pthread_kill(t, SIGUSR1); while (caught == i) usleep(50); n++; write(ends[1], \"\", 1); }
  done = 1; pthread_join(t, 0);
}
";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", source, &[]);
    sandbox.shell("atomfix profile ./app --seed 1 --no-experiments --runs 5").has(0, &["5 runs passed"]);
}
