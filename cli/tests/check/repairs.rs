//! Where repairs land, what makes one, and what is only a precaution.

use crate::check::sandbox::{LOST_UPDATE, Sandbox};

/// A check and its update in two critical sections. With an argument the stock suffices for both threads.
const SPLIT: &str = "#include <assert.h>
#include <pthread.h>
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static int stock;
static int left(void) { pthread_mutex_lock(&m); int n = stock; pthread_mutex_unlock(&m); return n; }
static void take(void) { pthread_mutex_lock(&m); stock--; assert(stock >= 0); pthread_mutex_unlock(&m); }
static void *buy(void *p) { if (left() > 0) take(); return p; }
int main(int count, char **v) {
    pthread_t t;
    stock = count;
    pthread_create(&t, 0, buy, 0);
    buy(0);
    return pthread_join(t, 0);
}
";

/// `slot_peek` forgets the mutex.
const SLOT: &str = "#include <pthread.h>
#include <stdlib.h>
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static long *pending;
void slot_set(long *value) { pthread_mutex_lock(&m); free(pending); pending = value; pthread_mutex_unlock(&m); }
long slot_peek(void) { long *value = pending; return value ? *value : -1; }
";

const SLOT_USER: &str = "#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
void slot_set(long *value);
long slot_peek(void);
static void *peek(void *p) { return (void *)slot_peek(); }
int main(void) {
    pthread_t t;
    pthread_create(&t, 0, peek, 0);
    usleep(PAUSE);
    slot_set(calloc(1, sizeof(long)));
    slot_set(0);
    return pthread_join(t, 0);
}
";

#[test]
fn a_pair_is_a_precaution_until_an_experiment_makes_it_fail() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", SPLIT, &[]);
    let harden = "atomfix harden ./app -o hard; atomfix check ./hard";
    let said = sandbox.shell(&format!("atomfix profile ./app --seed 1 -- plenty; {harden}"));
    let said = said.has(0, &["experiments: no failure", "1 precaution,", "only precautions keep out assert", "1 failure not found while"]);
    assert!(!["always on", "gone", "steps back"].iter().any(|words| said.out.contains(words)), "{}", said.out);
    let said = sandbox.shell(&format!("atomfix profile ./app --seed 1 --runs 50; {harden}"));
    let said = said.has(0, &["the repairs exclude it", "1 repair, always on", "by keeping the program's mutex", "1 failure gone"]);
    assert!(!said.out.contains("only precautions") && said.out.contains("note: the search keeps a lock"), "{}", said.out);
}

#[test]
fn a_repair_lies_in_the_library_and_reaches_its_other_users() {
    let sandbox = Sandbox::new();
    sandbox.write("slot.c", SLOT);
    sandbox.write("main.c", SLOT_USER);
    let build = "atomfix cc -g -fPIC -shared -Wl,-soname,libslot.so slot.c -o libslot.so
        atomfix cc -g -pthread -DPAUSE=20000 main.c -L. -lslot -Wl,-rpath,$PWD -o test
        atomfix cc -g -pthread -DPAUSE=1000 main.c -L. -lslot -Wl,-rpath,$PWD -o user";
    sandbox.shell(&format!("{build}; atomfix fix ./test -o fixed")).has(0, &["hardened as fixed.libs/libslot.so"]);
    assert!(!sandbox.path("test.atomfix/constraints.toml").exists());
    sandbox.shell("atomfix check ./user").has(1, &["use-after-free"]);
    sandbox.shell("LD_LIBRARY_PATH=fixed.libs atomfix check ./user").has(0, &["1 failure"]);
    sandbox.shell("atomfix report libslot.so -o slot.patch; cat slot.patch").has(0, &["verified patches for 1 of 1 bug", "+++ b/slot.c"]);
}

#[test]
fn a_library_is_repaired_and_patched_under_a_command() {
    let sandbox = Sandbox::new();
    sandbox.write("slot.c", SLOT);
    sandbox.write("main.c", SLOT_USER);
    let build = "atomfix cc -g -fPIC -shared -Wl,-soname,libslot.so slot.c -o libslot.so; mkdir dist; cp libslot.so dist/other.so
        atomfix cc -g -pthread -DPAUSE=20000 main.c -L. -lslot -Wl,-rpath,$PWD -o test";
    sandbox.shell(&format!("{build}; atomfix fix libslot.so -o dist/libslot.so --patch slot.patch -- ./test")).has(0, &["+++ b/slot.c"]);
    sandbox.shell("LD_LIBRARY_PATH=dist atomfix check ./test").has(0, &["1 failure gone"]);
    sandbox.shell("atomfix fix libslot.so -o out.so").has(2, &["cannot run by itself"]);
    sandbox.shell("atomfix fix libslot.so -o out.so -- sh -c ./test").has(2, &["sh: not a program built with `atomfix cc`"]);
    sandbox.shell("atomfix fix dist/other.so -o out.so -- ./test").has(2, &["it does not load dist/other.so"]);
    sandbox.shell("atomfix fix libslot.so -o libslot.so -- ./test").has(2, &[]);
}

#[test]
fn the_repairs_of_a_unit_test_reach_a_program_with_the_same_code() {
    let sandbox = Sandbox::new();
    // With its mutex, the locking discipline would repair each program by itself.
    sandbox.write("slot.c", SLOT.replace("pthread_mutex_lock(&m);", "").replace("pthread_mutex_unlock(&m);", ""));
    sandbox.write("main.c", SLOT_USER);
    let build = "atomfix cc -g -c slot.c
        atomfix cc -g -pthread -DPAUSE=20000 main.c slot.o -o unit
        atomfix cc -g -pthread -DPAUSE=1000 main.c slot.o -o server";
    sandbox.shell(&format!("{build}; atomfix fix ./unit -o fixed")).has(0, &["added: "]);
    let said = sandbox.shell("atomfix harden ./server --profile unit.atomfix -o hard; atomfix check ./hard").has(0, &["1 failure gone"]);
    assert!(!said.out.contains("only precautions"), "{}", said.out);
}

#[test]
fn fix_leaves_what_the_settings_ignore() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", LOST_UPDATE, &[]);
    sandbox.write("atomfix.toml", "[[ignore]]\nvariable = \"fill\"\n");
    sandbox.shell("atomfix fix ./app -o fixed").has(1, &["1 failure left"]);
    assert!(!sandbox.read("app.atomfix/plan.toml").contains("[[lock]]") && !sandbox.path("app.atomfix/constraints.toml").exists());
}

#[test]
fn one_time_initializers_race_with_nobody() {
    let source = "#include <cassert>
#include <mutex>
#include <pthread.h>
#include <thread>
#include <unistd.h>
struct Counter { Counter() { usleep(2000); count = 0; } std::mutex mutex; long count; };
static Counter &counter() { static Counter one; return one; }
static long first, second;
static void work() {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    static std::once_flag flag;
    Counter &own = counter();
    pthread_once(&once, [] { first = 1; });
    std::call_once(flag, [] { second = 1; });
    std::lock_guard<std::mutex> guard(own.mutex);
    own.count += first + second + first + second;
}
int main() { std::thread one(work), other(work); one.join(); other.join(); assert(counter().count == 8); }
";
    let sandbox = Sandbox::new();
    sandbox.compile("app.cpp", source, &[]);
    let said = sandbox.shell("atomfix profile ./app --seed 1 --no-experiments && atomfix infer ./app").has(0, &["20 runs passed"]);
    assert!(!said.out.contains("data race") && !said.out.contains("always on"), "{}", said.out);
}

/// A server whose counter is updated in two critical sections, and a test of it that ends with `check`.
fn served(check: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    // With nothing between its sections, they would be joined without any evidence.
    let source = include_str!("predicted/server.c");
    sandbox.compile("app.c", &source.replacen("pthread_mutex_unlock(", "UNLOCK(", 1), &["-DUNLOCK(m)=pthread_mutex_unlock(m), getpid()"]);
    let clients = "for i in 1 2 3 4; do printf x >&3; sleep 0.01; printf x >&4; sleep 0.01; done 3>a 4>b";
    sandbox.write("test.sh", format!("rm -f a b; mkfifo a b; ./app >count & {clients}; wait; echo tested; {check}"));
    sandbox
}

#[test]
fn under_a_command_a_pair_whose_interleaving_fails_it_becomes_a_repair() {
    for target in ["./app --swap", "--project ."] {
        let sandbox = served("test $(cat count) = 8");
        let said = sandbox.shell(&format!(
            "cp app before; atomfix profile {target} --seed 1 -- sh test.sh; cmp app before; atomfix harden ./app -o hard"
        ));
        said.has(
            0,
            &["repair: from app.c:12 (increment) to app.c:15 (increment), against a failure (exit status 1)", "1 repair, always on"],
        );
    }
}

#[test]
fn under_a_command_no_pair_is_blamed_for_what_the_test_overlooks_or_does_by_itself() {
    for (check, expected) in
        [("true", "no pair fails the command (threads were interleaved at 1 of"), ("mkdir once", "also fails without pauses")]
    {
        let said = served(check).shell("atomfix profile ./app --seed 1 --swap -- sh test.sh; atomfix harden ./app -o hard");
        let said = said.has(0, &[expected, "1 precaution"]);
        assert!(!said.out.contains("always on") && said.out.matches("tested").count() == 1, "{}", said.out);
    }
}

#[test]
fn a_pair_whose_calls_only_a_failing_run_made_gets_an_exclusive_lock() {
    let source = "#include <pthread.h>\nstatic int n, seen;\nstatic void set(void) { n = 1; }\nstatic int get(void) { return n; }
static void *work(void *rare) {\n  if (rare) {\n    set();\n    if (get() == 2) seen = 1;\n  }\n  return rare;\n}
static void *other(void *p) { n = 1; return p; }
int main(int count, char **v) {\n  pthread_t t, u;\n  pthread_create(&t, 0, other, 0);\n  pthread_create(&u, 0, work, v[1]);
  pthread_join(t, 0);\n  pthread_join(u, 0);\n  return count - 1;\n}\n";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", source, &[]);
    let script = "atomfix profile ./app --seed 1 --runs 2 --no-sandbox --swap -- sh -c 'if mkdir once; then ./app; else ./app rare; fi'; atomfix harden ./app -v -o hard";
    sandbox.shell(script).has(0, &["1 run passed, 1 failed", "app.c:7 .. app.c:8 (work)"]);
}

#[test]
fn a_racing_read_and_a_callee_that_reads_again_before_it_writes_share_the_lock_of_harmful_races() {
    let source = "#include <pthread.h>\nstatic long length, sent;\nstatic void consume(long n) { length = n < length ? length - n : 0; }
static void *flush(void *p) {\n  long n = length;\n  consume(n);\n  return (void *)n;\n}
int main(void) {\n  pthread_t t;\n  length = 9;\n  pthread_create(&t, 0, flush, 0);\n  sent = (long)flush(0);\n  return pthread_join(t, 0);\n}\n";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", source, &[]);
    let said = sandbox
        .shell("atomfix profile ./app --seed 1; atomfix harden ./app -v -o hard")
        .has(0, &["with 1 lock", "app.c:3 (consume)", "app.c:5 .. app.c:6 (flush)"]);
    assert!(!said.out.contains("always on"), "{}", said.out);
}

#[test]
fn an_operation_with_more_racing_pairs_than_are_tried_one_by_one_is_repaired_whole() {
    // The loops keep the pairs from chaining.
    let steps = "  mark = id; work(); wrong |= mark != id; work();\n".repeat(12);
    let source = format!(
        "#include <assert.h>\n#include <pthread.h>\nstatic long mark;\nstatic void work(void) {{ for (volatile int i = 0; i < 2; i++); }}
static void *operate(void *p) {{\n  long id = (long)p, wrong = 0;\n{steps}  assert(!wrong);\n  return p;\n}}
int main(void) {{ pthread_t t; pthread_create(&t, 0, operate, (void *)1); operate(0); return pthread_join(t, 0); }}\n"
    );
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", &source, &[]);
    let said = sandbox.shell("atomfix profile ./app --seed 1; atomfix harden ./app -o hard; atomfix check ./hard --max-schedules 500");
    let said = said.has(0, &["the repairs exclude it", "1 repair, always on", "no failure found"]);
    assert!(!said.out.contains("only precautions"), "{}", said.out);
}

#[test]
fn experiments_force_each_pair_after_a_sample_and_count_those_that_they_do_not_reach() {
    // A write of `open` can come between its two reads. One of `closed` cannot, since it waits for the flag behind them.
    let source = "#include <pthread.h>
#include <sched.h>
#define LOCKED(name, work) static int name(void) { pthread_mutex_lock(&m); int n = work; pthread_mutex_unlock(&m); return n; }
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static int open, closed, flag, steps;
LOCKED(get_open, open) LOCKED(set_open, open = 1) LOCKED(get_closed, closed) LOCKED(set_closed, closed = 1)
LOCKED(get_flag, flag) LOCKED(set_flag, flag = 1) LOCKED(step, steps++)
static void busy(void) { for (int i = 0; i < 30; i++) step(); }
static int twice_open(void) { return get_open() + get_open(); }
static int twice_closed(void) { return get_closed() + get_closed(); }
static void *writer(void *p) { busy(); set_open(); while (!get_flag()) sched_yield(); busy(); set_closed(); return p; }
int main(void) {
  pthread_t t;
  pthread_create(&t, 0, writer, 0);
  twice_open(); busy(); twice_closed(); busy(); set_flag();
  return pthread_join(t, 0);
}
";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", source, &[]);
    let said = sandbox.shell("atomfix profile ./app --seed 1 --runs 3 --json said.json; cat said.json");
    said.has(0, &["experiments: no failure", "1 of 2 pairs not reached", "\"pairs\": 2", "\"unreached\": 1"]);
}

#[test]
fn a_use_far_into_a_freed_block_is_repaired_as_one_at_its_start() {
    let source = "#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
static struct settings { char text[100000]; int level; } *current;
static void *reload(void *p) {
  struct settings *next = calloc(1, sizeof *next);
  usleep(2000);
  free(current);
  current = next;
  return p;
}
int main(void) {
  pthread_t t;
  current = calloc(1, sizeof *current);
  pthread_create(&t, 0, reload, 0);
  int level = current->level;
  return pthread_join(t, 0) + level;
}
";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", source, &[]);
    sandbox.shell("atomfix fix ./app -o fixed --timeout 60").has(0, &["added: one lock around", "app.c:8 .. app.c:9 (reload)"]);
}
