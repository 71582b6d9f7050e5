//! Code whose locks are off or paused calls nothing of the runtime, and gets its locks back when they resume.

use crate::check::sandbox::Sandbox;

/// `note` has a data race that fails no run. With an argument, it runs until its precaution has paused twice.
const PROGRAM: &str = "#include <pthread.h>
#include <unistd.h>
extern volatile unsigned __atomfix_budget[] __attribute__((weak));
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
struct __attribute__((packed)) { char tag; long count; } totals;
struct step { long by[4]; };
__attribute__((noinline)) long note(struct step step) {
    pthread_mutex_t own = PTHREAD_MUTEX_INITIALIZER;
    if (step.by[3] > 1) pthread_mutex_lock(&own), pthread_mutex_unlock(&own);
    return totals.count += step.by[3];
}
static void *work(void *p) { note((struct step){.by[3] = 1}); return p; }
int main(int count, char **words) {
    enum { PAUSES = 46 };
    pthread_t other;
    pthread_mutex_lock(&mutex), pthread_mutex_unlock(&mutex);
    pthread_create(&other, 0, work, 0), work(0), pthread_join(other, 0);
    for (long n = note((struct step){0}); count > 1 && __atomfix_budget[PAUSES] < 2; usleep(1))
        for (int i = 0; i < 100000; i++) if (note((struct step){.by[3] = 2}) != (n += 2)) return 1;
}
";

#[test]
fn a_function_tests_its_locks_once_and_an_unlock_goes_straight_to_libc() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", PROGRAM, &[]);
    sandbox.shell("atomfix profile ./app --seed 1 --runs 5 --no-experiments; atomfix harden ./app -o hard").has(0, &["1 precaution,"]);
    let code = |function: &str| sandbox.shell(&format!("objdump --disassemble={function} hard")).has(0, &[]).out;
    let note = code("note");
    assert!(note.matches("<__atomfix_").count() == 1 && note.contains("<note.locked>"), "{note}");
    let locked = code("note.locked");
    assert!(locked.contains("<__atomfix_metered_acquire>") && locked.contains("<__atomfix_instead_of_pthread_mutex_lock>"), "{locked}");
    assert!(code("main").contains("<pthread_mutex_unlock@plt>"));
    sandbox.shell("./hard until-paused-twice").has(0, &[]);
}

#[test]
fn hooks_do_not_make_a_large_function_cheap_to_inline() {
    let (sandbox, updates) = (Sandbox::new(), "totals.count += by;\n".repeat(60));
    let program = format!(
        "#include <pthread.h>
volatile struct __attribute__((packed)) {{ char tag; long count; }} totals;
void large(long by) {{ {updates} }}
void *work(void *p) {{ large(1), large(2); return p; }}
int main(void) {{ pthread_t other; pthread_create(&other, 0, work, 0), work(0), pthread_join(other, 0); }}"
    );
    sandbox.compile("app.c", &program, &["-O2"]);
    sandbox.shell("atomfix profile ./app --seed 1 --runs 5 --no-experiments; atomfix harden ./app -o hard").has(0, &["precaution"]);
    sandbox.shell("objdump --disassemble=work hard").has(0, &["<large>"]);
}

/// The first calls of `sweep` race. With an argument, one more begins while its precautions are on.
const LONG_CALL: &str = "#include <pthread.h>
#include <stdio.h>
enum { CELLS = 1001 };
struct __attribute__((packed)) row { char tag; unsigned cells[CELLS]; } shared, own;
__attribute__((noinline)) unsigned sweep(struct row *row, int cells, int rounds) {
    unsigned sum = 0;
    for (int round = 0; round < rounds; round++)
        for (int i = 0; i < cells; i++) sum += row->cells[i] += round ^ i;
    return sum;
}
static void *work(void *p) { sweep(&shared, 2, 1); return p; }
int main(int count, char **words) {
    pthread_t other;
    pthread_create(&other, 0, work, 0), work(0), pthread_join(other, 0);
    if (count > 1) printf(\"%u\\n\", sweep(&own, CELLS, 20000));
}
";

#[test]
fn a_loop_moves_to_vectorized_code_when_its_precaution_pauses_during_the_call() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", LONG_CALL, &["-O2"]);
    sandbox.shell("atomfix profile ./app --seed 1 --runs 5 --no-experiments; atomfix harden ./app -o hard").has(0, &["2 precautions,"]);
    sandbox.shell("objdump --disassemble=sweep.locked hard").has(0, &["<__atomfix_metered_", "paddd"]);
    let sum = sandbox.shell("./app long").has(0, &[]).out;
    for options in ["stats=1", "stats=1:flicker=1"] {
        sandbox.shell(&format!("ATOMFIX_OPTIONS={options} ./hard long")).has(0, &[&sum, " 0 events"]);
    }
}

/// The repair of `take` reserves `tickets`. The functions below `clerk` use mutexes in various ways.
const MUTEXES: &str = "#include <mutex>
#include <pthread.h>
#include <stdlib.h>
#define APART extern \"C\" __attribute__((noinline))
#define SECTION(mutex, code) pthread_mutex_lock(&mutex), code, pthread_mutex_unlock(&mutex)
static pthread_mutex_t tickets;
static int next;
int count;
pthread_mutex_t shared, *pointer;
void (*callback)();
APART int peek() { int ticket; SECTION(tickets, ticket = next); return ticket; }
APART void advance(int to) { SECTION(tickets, next = to); }
static void take() { advance(peek() + 1); }
static void *clerk(void *p) { take(); return p; }
static void lock(pthread_mutex_t *mutex) { if (pthread_mutex_lock(mutex)) abort(); }
APART void same_mutex() { SECTION(tickets, count++); }
APART void in_loop(int n) { static pthread_mutex_t own; while (n--) SECTION(own, count++); }
APART int field() { static struct { int count; pthread_mutex_t mutex; } own; SECTION(own.mutex, own.count++); return own.count; }
APART void guarded() { static std::mutex own; std::lock_guard<std::mutex> guard(own); count++; }
APART void wrapped() { static pthread_mutex_t own; lock(&own), count++, pthread_mutex_unlock(&own); }
APART void around_repair() { static pthread_mutex_t own; SECTION(own, take()); }
APART void around_callback() { static pthread_mutex_t own; SECTION(own, callback()); }
APART void around_mutex() { static pthread_mutex_t own; SECTION(own, (SECTION(shared, count++))); }
APART void left_locked() { static pthread_mutex_t own; lock(&own); if (count) pthread_mutex_unlock(&own); }
APART void escaped() { static pthread_mutex_t own; SECTION(own, pointer = &own); }
APART void exported() { SECTION(shared, count++); }
APART void other_unit();
int main() {
    pthread_t other;
    pthread_create(&other, 0, clerk, 0), clerk(0), pthread_join(other, 0);
    in_loop(2), field(), guarded(), wrapped(), other_unit();
    return next != 2;
}
";
const OTHER_UNIT: &str = "#include <dlfcn.h>
#include <pthread.h>
static pthread_mutex_t own;
extern \"C\" void other_unit() { pthread_mutex_lock(&own), pthread_mutex_unlock(&own); }
#ifdef OPENS
void *open_library(const char *name) { return dlopen(name, RTLD_NOW); }
#endif
";

fn calls_only_mutexes_out_of_reach_directly(flag: &str, direct: &str) {
    let sandbox = Sandbox::new();
    sandbox.write("other.cpp", OTHER_UNIT);
    sandbox.compile("app.cpp", MUTEXES, &["other.cpp", flag]);
    sandbox.shell("atomfix profile ./app --seed 1 --runs 5; atomfix harden ./app -o hard; ./hard").has(0, &["keeping the program's mutex"]);
    let code = |function: &str| sandbox.shell(&format!("objdump --disassemble={function} hard")).has(0, &[]).out;
    for function in ["in_loop", "field", "guarded", "wrapped", "other_unit"] {
        let code = code(function);
        assert!(code.contains(direct) && !code.contains("instead_of") && !code.contains(".locked"), "{code}");
    }
    for function in ["same_mutex", "around_repair.locked", "around_callback", "around_mutex", "left_locked", "escaped", "exported"] {
        let code = code(function);
        assert!(code.contains("<__atomfix_instead_of_pthread_mutex_lock>") && !code.contains(direct), "{function}: {code}");
    }
}

#[test]
fn only_a_mutex_that_no_lock_can_reach_is_called_directly() {
    calls_only_mutexes_out_of_reach_directly("-UOPENS", "<pthread_mutex_lock@plt>");
}

#[test]
fn a_direct_call_gets_past_the_interposer_for_libraries() {
    calls_only_mutexes_out_of_reach_directly("-DOPENS", "<__atomfix_next_pthread_mutex_lock>");
}

#[test]
fn a_function_whose_recursion_becomes_a_loop_is_hardened() {
    let program = "#include <pthread.h>
struct __attribute__((packed)) { char tag; long count; } totals;
__attribute__((noinline)) int walk(int depth) { totals.count++; if (depth < 1) return depth; walk(depth - 1); return 1; }
static void *work(void *p) { walk(0); return p; }
int main(int count, char **words) { pthread_t t; pthread_create(&t, 0, work, 0), work(0), pthread_join(t, 0); return walk(count) != 1; }
";
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", program, &["-O2"]);
    let script = "atomfix profile ./app --seed 1 --runs 5 --no-experiments; atomfix harden ./app -o hard; ./hard; nm hard";
    sandbox.shell(script).has(0, &["walk.locked"]);
}
