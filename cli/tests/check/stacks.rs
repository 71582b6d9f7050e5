//! Repairs from what people paste into bug reports. Each library spends nearly all its time inside its bug, as those of `loads` do.

use super::loads::{LOAD, client, library, passes};
use super::sandbox::{Said, Sandbox};

/// `walk` reads the list in lines 9 to 12, without the mutex under which `renew` frees it in line 17.
const LIST: &str = "static struct node { struct node *next; long mark; } *nodes;
static _Atomic long tickets;
static void walk(void) {
  for (struct node *own = nodes; own;
       own = own->next) {
    WORK
    if (own->mark != 1) abort();
  }
}
static void renew(void) {
  struct node *fresh = calloc(1, sizeof *fresh), *old;
  LOCKED(fresh->mark = 1; old = nodes; nodes = fresh; if (old) { old->mark = 0; free(old); });
}
long take(void) { long own = tickets++; if (own % 2) walk(); else renew(); return own; }
";

/// `up` takes its second mutex in line 9, and `down` in line 13. No stack has `aside`.
const INVERTED: &str = "static pthread_mutex_t other = PTHREAD_MUTEX_INITIALIZER;
static _Atomic long tickets;
static void up(void) { pthread_mutex_lock(&mutex); WORK
  pthread_mutex_lock(&other);
  pthread_mutex_unlock(&other); pthread_mutex_unlock(&mutex); }
static void inner(void) { LOCKED(); }
static void down(void) { pthread_mutex_lock(&other); WORK
  inner();
  pthread_mutex_unlock(&other); }
static void aside(void) { pthread_mutex_lock(&other); WORK LOCKED(); pthread_mutex_unlock(&other); }
long take(void) { long own = tickets++; if (own % 2) up(); else if (own % 4) down(); else aside(); return own; }
";

const CRASH: &str = "Thread 2 \"load\" received signal SIGABRT, Aborted.
#0  0x00007f01 in __GI_abort () at ./stdlib/abort.c:79
#1  0x00007f02 in walk () at /ci/n.c:12
#2  0x00007f03 in take () at /ci/n.c:19
";

const WAITS_UP: &str = "Thread 2 (Thread 0x7f01 (LWP 8) \"load\"):
#0  ___pthread_mutex_lock (mutex=0x7f02 <other>) at ./nptl/pthread_mutex_lock.c:93
#1  0x00007f03 in up () at n.c:9
";

const WAITS_DOWN: &str = "Thread 1 (Thread 0x7f04 (LWP 7) \"load\"):
#0  ___pthread_mutex_lock (mutex=0x7f05 <mutex>) at ./nptl/pthread_mutex_lock.c:93
#1  0x00007f06 in inner () at n.c:11
#2  0x00007f07 in down () at n.c:13
";

fn harden(sandbox: &Sandbox, log: &str) -> Said {
    sandbox.write("log", log);
    sandbox.shell("rm -rf libn.so.atomfix dist/*; atomfix harden libn.so -o dist/libn.so --race-report log")
}

#[test]
fn each_tools_report_of_a_walk_without_the_mutex_repairs_the_whole_walk() {
    let sandbox = library(LIST);
    let address = "==1==ERROR: AddressSanitizer: heap-use-after-free on address 0x10 at pc 0x20
READ of size 8 at 0x10 thread T1
    #0 0x21 in walk /ci/n.c:12
freed by thread T2 here:
    #0 0x22 in free ../asan_malloc_linux.cpp:52
    #1 0x23 in renew /ci/n.c:17
";
    let helgrind = "==1== Possible data race during write of size 8 at 0x10 by thread #1
==1== Locks held: 1, at address 0x30
==1==    at 0x21: renew (n.c:17)
==1== This conflicts with a previous read of size 8 by thread #2
==1==    at 0x22: walk (n.c:9)
";
    let without_lines = "  Read of size 8 at 0x10 by thread T1:\n    #0 walk <null> (libn.so+0x21)
  Previous write of size 8 at 0x10 by thread T2:\n    #0 renew <null> (libn.so+0x22)
  Location is global 'nodes' of size 8 at 0x10 (libn.so+0x10)";
    // AddressSanitizer's quick unwinder can lose the caller of a free.
    for log in [CRASH, address, &address.replace("#1 0x23 in renew /ci/n.c:17", ""), helgrind, without_lines] {
        let said = harden(&sandbox, log).has(0, &["1 of 1 reported bug got a repair", "by taking the program's mutex"]);
        assert!(!said.out.contains("predicted overhead"), "a report has no counts: {}", said.out);
        passes(&sandbox, "load");
    }
}

#[test]
fn one_stack_says_how_sure_its_cause_is() {
    harden(&library(LIST), CRASH).has(0, &["likely cause: n.c:9 (walk) uses nodes without the mutex under which n.c:17 (renew) writes it"]);
    let unguarded = library(&LIST.replace("LOCKED(", "({").replace("free(old); });", "free(old); }});"));
    harden(&unguarded, CRASH).has(0, &["a guess, since no mutex guards it"]);
    passes(&unguarded, "load");
}

#[test]
fn a_crash_that_no_race_explains_gets_no_lock() {
    let locked = library(&LIST.replace("if (own % 2) walk();", "if (own % 2) { LOCKED(walk()); }"));
    harden(&locked, CRASH).refused("n.c:12 (walk) depends on no global or field that another thread could change");
    harden(&locked, &CRASH.replace("n.c", "m.c")).refused("is not in this file");
    // Two threads that wait for one mutex are no inversion, though their line also has calls under it.
    let waiting = [1, 2].map(|thread| format!("Thread {thread} (Thread 0x7f01 (LWP 8)):\n#0  take () at n.c:19\n"));
    harden(&locked, &waiting.concat()).refused("no thread has crashed");
    assert!(!locked.path("dist/libn.so").exists());
}

#[test]
fn a_hang_or_an_inversion_gets_a_gate_in_all_code_that_nests_its_mutexes() {
    let sandbox = library(INVERTED);
    let inversion = "WARNING: ThreadSanitizer: lock-order-inversion (potential deadlock) (pid=1)
  Mutex M1 acquired here while holding mutex M0 in thread T1:\n    #0 pthread_mutex_lock <null> (load+0x21)\n    #1 up n.c:9:3 (libn.so+0x22)
  Mutex M0 acquired here while holding mutex M1 in thread T2:\n    #0 inner n.c:11:27 (libn.so+0x23)\n    #1 down n.c:13:3 (libn.so+0x24)";
    for (log, cause) in [(&*format!("{WAITS_UP}\n{WAITS_DOWN}"), "  cause: "), (inversion, "  cause: "), (WAITS_UP, "likely cause: ")] {
        harden(&sandbox, log).has(0, &[cause, "take the same mutexes in opposite orders", "1 repair, always on"]);
        passes(&sandbox, "load");
    }
}

#[test]
fn a_thread_that_only_waits_does_not_explain_the_crash_of_another() {
    let crash = "Thread 1 received signal SIGABRT, Aborted.\n#0  take () at n.c:16\n";
    harden(&library(INVERTED), &format!("{crash}{WAITS_UP}")).refused("depends on no global or field");
}

#[test]
fn a_thread_that_waits_in_a_join_is_no_writer() {
    let sandbox = Sandbox::new();
    sandbox.write(
        "app.c",
        "#include <pthread.h>
#include <stdlib.h>
static struct list { long *items; int count; } *current;
static void add(struct list *list) { list->items = realloc(list->items, 8 * ++list->count); }
static void *work(void *none) { add(current); return none; }
int main(void) {
  pthread_t threads[2];
  current = calloc(1, sizeof *current);
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], 0, work, 0);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
}
",
    );
    let crash = "Thread 2 received signal SIGABRT, Aborted.\n#0  add () at app.c:4\n#1  0x00007f01 in work () at app.c:5\n";
    sandbox.write("log", format!("{crash}Thread 1 (Thread 0x7f04 (LWP 7)):\n#0  main () at app.c:10\n"));
    sandbox
        .shell("atomfix cc -g -O2 -pthread app.c -o app; atomfix harden ./app -o app.hard --race-report log")
        .has(0, &["(add) uses list."]);
}

#[test]
fn a_crash_in_a_loop_over_what_a_getter_returns_repairs_the_whole_loop() {
    let sandbox = Sandbox::new();
    sandbox.write(
        "n.cpp",
        "#include <atomic>
#include <cstdlib>
#include <list>
#include <mutex>
static struct Marks {
  std::mutex mutex; std::list<long> marks{1};
  const std::list<long> &all() { return marks; }
  void renew() { std::lock_guard<std::mutex> guard(mutex); marks.front() = 0; marks.pop_front(); marks.push_back(1); }
} one;
static void walk() {
  for (const long &mark : one.all()) {
    for (volatile int turn = 0; turn < 3000; turn = turn + 1) {}
    if (mark != 1) abort();
  }
}
static std::atomic<long> tickets;
extern \"C\" long take() { long own = tickets++; if (own % 2) walk(); else one.renew(); return own; }
",
    );
    sandbox.write("load.c", LOAD);
    sandbox.shell("mkdir dist; atomfix c++ -g -O2 -pthread -fPIC -shared n.cpp -o libn.so").good();
    client(&sandbox, "load", ["take"; 2]);
    harden(&sandbox, "Thread 2 received signal SIGSEGV, Segmentation fault.\n#0  walk () at n.cpp:11\n").has(0, &["1 of 1 reported bug"]);
    passes(&sandbox, "load");
}

#[test]
fn a_frame_may_have_a_linkage_name() {
    harden(&library(LIST), &CRASH.replace("in walk ", "in _ZL4walkv ")).has(0, &["likely cause: n.c:9 (walk) uses nodes"]);
}

#[test]
fn a_backtrace_in_the_log_of_a_hardened_program_is_no_report() {
    let said = harden(&library(LIST), &format!("atomfix: 7: paused lock0\n{CRASH}"));
    assert!(said.out.contains("0 of 0 collisions") && !said.out.contains("reported bug"), "{}{}", said.out, said.err);
}

#[test]
fn a_reader_that_only_the_walk_calls_does_not_lock_again() {
    let sandbox = library(
        &LIST
            .replace("tickets;", "tickets; static long mark(struct node *own) { return own->mark; }")
            .replace("own->mark != 1", "mark(own) != 1"),
    );
    let write = "Previous write of size 8 at 0x10 by thread T2:\n #0 renew n.c:17\n";
    let reads =
        ["#0 mark n.c:7\n #1 walk n.c:12", "#0 walk n.c:9"].map(|stack| format!("Read of size 8 at 0x10 by thread T1:\n {stack}\n{write}"));
    harden(&sandbox, &reads.concat()).has(0, &["2 of 2 reported bugs"]);
    let plan = driver::infer::plan_in(&sandbox.path("dist/libn.so")).expect("a plan");
    assert!(plan.locks.iter().flat_map(|lock| &lock.operations).all(|operation| operation.source.ends_with("(walk)")), "{plan:?}");
    passes(&sandbox, "load");
}

#[test]
fn a_function_that_keeps_the_mutex_lists_no_access_of_one_that_takes_it() {
    let split = "long recount(void) {\n LOCKED(struct node *own = nodes);\n LOCKED(nodes = own);\n return 0; }\n";
    let (sandbox, line) = (library(&format!("{LIST}{split}")), 5 + LIST.lines().count() + 3);
    let log = format!(
        "Read of size 8 at 0x10 by thread T1:\n #0 walk n.c:9\nPrevious write of size 8 at 0x10 by thread T2:\n #0 recount n.c:{line}\n"
    );
    harden(&sandbox, &log).has(0, &["by keeping the program's mutex", "by taking the program's mutex"]);
    let plan = driver::infer::plan_in(&sandbox.path("dist/libn.so")).expect("a plan");
    let (keeping, taking): (Vec<_>, Vec<_>) = plan.locks.iter().partition(|lock| lock.address.is_none());
    let takes = |function| taking.iter().flat_map(|lock| &lock.operations).any(|operation| operation.function == function);
    assert!(!keeping.iter().flat_map(|lock| &lock.accesses).any(|access| takes(access.function)), "{plan:?}");
}

#[test]
fn gcc_may_name_another_line_of_a_statement() {
    let sandbox = library(
        "static long next, spent;
long take(void) {
  long own =
    next;
  WORK
  next = own + 1, spent = own + 1;
  return own;
}
long sum(void) {
  long all = next
    + spent;
  return all;
}
long take_checked(void) { if (sum() % 2) abort(); return take(); }
",
    );
    let race = |function, line| format!("Read of size 8 at 0x10 by thread T1:\n #0 {function} n.c:{line} (a+0x1)\n");
    let write = "Previous write of size 8 at 0x10 by thread T2:\n #0 take n.c:11 (a+0x2)\n";
    harden(&sandbox, &(race("take", 8) + write)).has(0, &["1 of 1 reported"]);
    passes(&sandbox, "load");
    harden(&sandbox, &(race("sum", 16) + write)).has(0, &["1 of 1 reported"]);
    client(&sandbox, "checked", ["take_checked"; 2]);
    passes(&sandbox, "checked");
}

#[test]
fn a_use_after_free_that_fails_only_recorded_runs_gets_a_repair() {
    let sandbox = Sandbox::new();
    sandbox.write(
        "app.c",
        "#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static long *table, seen;
static volatile int is_inside;
static void renew(void) { pthread_mutex_lock(&mutex); free(table); table = calloc(8, 8); pthread_mutex_unlock(&mutex); }
static void look(void) { long *own = table; is_inside = 1; for (volatile long n = 0; n < 30000000; n++) {} seen = own[4]; }
static void *reader(void *none) { look(); return none; }
int main(void) { pthread_t other; renew(); pthread_create(&other, 0, reader, 0); while (!is_inside) {} renew(); pthread_join(other, 0); }
",
    );
    sandbox.shell("atomfix cc -w -g -O1 -pthread app.c -o app; ./app").good();
    sandbox.shell("atomfix profile ./app --runs 3").has(0, &["the use after free got a repair", "(look) uses table without the mutex"]);
    sandbox.shell("atomfix harden ./app -o app.hard; ./app.hard").has(0, &["protects table, by taking the program's mutex"]);
}
