//! `migrate` and `replay --emit-test`: their diffs apply, and the new tests do what the summaries say.

use crate::check::sandbox::{LOST_UPDATE, Said, Sandbox};
use crate::check::test_schedules::{INCLUDE, TOP};

const MIGRATE: &str = "atomfix migrate ./app --runs=2 --verify-runs=5";
const PRELUDE: &str = "#include <assert.h>\n#include <pthread.h>\n#include <semaphore.h>\n#include <time.h>\n#include <unistd.h>\n";

/// Runs a command that prints a diff, and applies that.
fn patch(sandbox: &Sandbox, command: &str) -> Said {
    sandbox.shell(&format!("{command} > new.patch; cat new.patch; patch --binary -p1 < new.patch"))
}

#[test]
fn a_migrated_test_passes_in_every_schedule() {
    let (sandbox, headers) = (Sandbox::new(), format!("-I{TOP}/benchmarks/sleeps"));
    let source = include_str!("../../../benchmarks/sleeps/put_blocks_when_full.c");
    sandbox.compile("my test.c", &format!("\u{feff}{}", source.replace('\n', "\r\n")), &[&headers]);
    patch(&sandbox, MIGRATE).has(0, &["replaced 2 of 2 sleeps", "[producer.before_put#3] -> main.", "[producer.before_put#4] -> main."]);
    let migrated = sandbox.read("my test.c");
    assert!(!migrated.contains("usleep") && !migrated.replace("\r\n", "").contains('\n'), "{migrated}");
    sandbox.compile("my test.c", &migrated, &[&headers, INCLUDE]);
    sandbox.shell("./app; atomfix check ./app --require-complete").has(0, &[]);
}

#[test]
fn each_test_gets_its_own_schedule_and_other_sleeps_stay() {
    let sandbox = Sandbox::new();
    let source = "static sem_t go; static _Atomic int stage; static int naps;
static void count_nap(void) { naps++; usleep(30000); }
static void *run(void *unused) { stage++; sem_wait(&go); return unused; }
#define BEGIN() pthread_t t; stage = 0; pthread_create(&t, 0, run, 0)
#define END() sem_post(&go); pthread_join(t, 0)
static void first(void) { BEGIN(); usleep(30000); assert(stage); END(); }
static void second(void) { BEGIN(); if (t) usleep(30000); assert(stage); END(); }
static void polls(void) { BEGIN(); while (!stage) usleep(10); END(); }
static void needs_it(void) { BEGIN(); count_nap(); assert(naps); END(); }
int main(int count, char **words) { sem_init(&go, 0, 0); first(); second(); polls(); needs_it(); if (count > 1) sleep(1); }\n";
    sandbox.compile("main.c", &format!("{PRELUDE}{source}"), &[]);
    let kept = [
        "replaced 2 of 5",
        "main.c:13: it is the body of a polling loop",
        "main.c:14: the test fails without it",
        "main.c:15: it never ran",
    ];
    let said = patch(&sandbox, &format!("{MIGRATE} --sleep count_nap")).has(0, &kept);
    said.has(
        0,
        &["first(void) { ATOMFIX_SCHEDULE(\"[run.before_sem_wait] -> ", "second(void) { ATOMFIX_SCHEDULE(\"[run.before_sem_wait] -> "],
    );
}

#[test]
fn a_diff_leaves_nothing_unused_and_drops_no_effect() {
    let sandbox = Sandbox::new();
    let source = "static sem_t go; static _Atomic int done; static int turns;
static void sleep_ms(int ms) { usleep(ms * 1000); }
static int next(void) { return ++turns; }
static void *waiter(void *unused) { sem_wait(&go); done = 1; return unused; }
int main(void) {
  pthread_t t; sem_init(&go, 0, 0); pthread_create(&t, 0, waiter, 0);
  struct timespec delay = {0, 30000000};
  nanosleep(&delay, 0);
  assert(!done); sem_post(&go);
  sleep_ms(30);
  assert(done); pthread_join(t, 0);
  usleep(next());
}\n";
    sandbox.compile("main.c", &format!("{PRELUDE}{source}"), &["-Wall", "-Werror"]);
    patch(&sandbox, MIGRATE).has(0, &["replaced 2 of 3 sleeps", "main.c:17: its result is used, or its arguments have side effects"]);
    sandbox.shell(&format!("atomfix cc -Wall -Wextra -Werror '{INCLUDE}' -pthread main.c; ./a.out")).has(0, &[]);
}

#[test]
fn what_cannot_be_migrated_is_an_error() {
    let sandbox = Sandbox::new();
    sandbox.compile("main.c", "int main(void) {}", &[]);
    sandbox.shell(MIGRATE).has(2, &["its tests have no sleep"]);
    sandbox.shell(&format!("{MIGRATE} --source other.c")).has(2, &["it has no code from other.c"]);
    sandbox.compile("main.c", &format!("{PRELUDE}int main(void) {{ usleep(1); assert(1 > 2); }}"), &[]);
    sandbox.shell(MIGRATE).has(2, &["failed 2 times with its sleeps", "1 > 2"]);
    sandbox.shell(&format!("touch -d tomorrow main.c; {MIGRATE}")).has(2, &["main.c: it is missing, or newer than the program"]);
}

/// Emits a test for the program's failure. It must fail, and pass once `fix` has been applied to the new source.
fn regression(source: &str, message: &str, fix: impl Fn(String) -> String) {
    let sandbox = Sandbox::new();
    sandbox.compile("main.c", source, &[]);
    sandbox.atomfix(&["check", "./app"]).has(1, &[message]);
    patch(&sandbox, &format!("atomfix replay {} --emit-test", sandbox.schedules()[0])).has(0, &["failed 20 of 20 runs"]);
    let build_and_run =
        format!("gcc -Wall -Werror '{INCLUDE}' -c main.c; gcc -Wall -Werror '{INCLUDE}' -DATOMFIX_TEST main.c; exec ./a.out");
    sandbox.shell(&build_and_run).has(-1, &[message]);
    sandbox.write("main.c", fix(sandbox.read("main.c")));
    sandbox.shell(&build_and_run).has(0, &[]);
}

#[test]
fn an_emitted_test_splits_an_increment_and_passes_once_it_is_locked() {
    regression(&LOST_UPDATE.replace("int at = fill;\n  fill = at + 1;", "fill++;"), "fill == 2", |source| {
        source
            .replace("20000);", "20000);\n  static pthread_mutex_t m; pthread_mutex_lock(&m);")
            .replace("return NULL", "pthread_mutex_unlock(&m); return NULL")
    });
}

#[test]
fn an_emitted_test_holds_a_thread_that_the_failure_never_ran() {
    let source = "static int ready;
static void *prepare(void *unused) { ready = 1; return unused; }
int main(void) { pthread_t t; pthread_create(&t, 0, prepare, 0); usleep(5000); assert(ready); }\n";
    regression(&format!("{PRELUDE}{source}"), "`ready'", |source| source.replace("usleep(5000)", "pthread_join(t, 0)"));
}

#[test]
fn an_emitted_test_waits_for_a_thread_that_fails_after_main() {
    let source = "static int closed;
static void *use(void *unused) { assert(!closed); return unused; }
int main(void) { pthread_t t; pthread_create(&t, 0, use, 0); usleep(5000); closed = 1; }\n";
    regression(&format!("{PRELUDE}{source}"), "!closed", |source| source.replace("usleep(5000)", "pthread_join(t, 0)"));
}
