//! `fix --patch` and `fix --try` with a stress load.

use super::loads::{self, UNLOCKED, client, library};
use super::sandbox::Sandbox;

const FIX: &str = "atomfix fix libn.so --timeout 400";

/// Applies the patch, and runs a client with the library that another compiler makes of it.
#[track_caller]
fn passes(sandbox: &Sandbox, functions: [&str; 2]) {
    client(sandbox, "other", functions);
    sandbox.shell("patch -p1 <n.patch; gcc -O2 -fPIC -shared n.c -o libn.so; for _ in 1 2 3; do ./other; done").good();
}

#[test]
fn a_forgotten_mutex_is_also_taken_where_the_load_does_not_run_and_reports_show_that() {
    let sandbox =
        library(&format!("{UNLOCKED}void skip(void) {{\n  pthread_mutex_lock(&mutex);\n  next++;\n  pthread_mutex_unlock(&mutex);\n}}\n"));
    let said = ["Hold mutex in take and take_two", "under a stress load", "patches for 1 of 1 bug"];
    let fixed = sandbox.shell(&format!("{FIX} -v -o dist/libn.so --patch n.patch --json fix.json -- ./load")).has(0, &said);
    fixed.has(0, &["dist/libn.so: repaired", "by taking the program's mutex"]);
    loads::passes(&sandbox, "load");
    sandbox.shell("atomfix report libn.so -o again.patch; cmp n.patch again.patch; atomfix report libn.so -o n.html").good();
    assert!(sandbox.read("fix.json").contains(said[0]) && sandbox.read("n.html").contains(said[0]));
    passes(&sandbox, ["take_two"; 2]);
}

#[test]
fn each_repair_of_the_hotfix_gets_its_patch() {
    let split = "static long seat;
static pthread_mutex_t seats = PTHREAD_MUTEX_INITIALIZER;
long book(void) {
  pthread_mutex_lock(&seats);
  long own = seat;
  pthread_mutex_unlock(&seats);
  long later = after(own);
  pthread_mutex_lock(&seats);
  seat = later;
  pthread_mutex_unlock(&seats);
  return own;
}
";
    let sandbox = library(&format!("{UNLOCKED}{split}"));
    client(&sandbox, "load", ["take", "book"]);
    sandbox
        .shell(&format!("{FIX} -v -o dist/libn.so --patch n.patch -- ./load"))
        .has(0, &["dist/libn.so: repaired", "protects next", "protects seat", "patches for 2 of 2 bugs"]);
    loads::passes(&sandbox, "load");
    passes(&sandbox, ["take", "book"]);
}

#[test]
fn a_new_mutex_is_not_taken_while_its_object_is_made() {
    let code = "struct dial {
  long next;
  long turns;
};
static struct dial *dial;
static long after(long number) { WORK return number + 1; }
struct dial *make(void) {
  struct dial *own = malloc(sizeof *own);
  own->next = 0;
  own->turns = 0;
  return own;
}
long draw(struct dial *from) {
  long own = from->next;
  from->turns++;
  from->next = after(own);
  return own;
}
__attribute__((constructor)) static void start(void) { dial = make(); }
long take(void) { return draw(dial); }
";
    let sandbox = library(code);
    sandbox.shell(&format!("{FIX} --patch n.patch -- ./load")).has(0, &["pthread_mutex_lock(&from->lock)"]);
    assert!(!sandbox.read("n.patch").contains("pthread_mutex_lock(&own"), "{}", sandbox.read("n.patch"));
    passes(&sandbox, ["take"; 2]);
}

const LAZY: &str = "struct ramp {
  long *steps;
};
static struct ramp ramps[10000];
static _Atomic long next;
static int fill(long **steps) {
  *steps = calloc(2, sizeof(long));
  if (!*steps) return 1;
  for (volatile int turn = 0; turn < 9000; turn++) {}
  (*steps)[1] = 1;
  return 0;
}
long top(struct ramp *ramp) {
  if (ramp->steps == NULL) {
    int error = fill(&ramp->steps);
    if (error) return 0;
  }
  return ramp->steps[1];
}
long take(void) {
  long own = next++;
  return own * top(&ramps[own / 3]);
}
";

#[test]
fn a_table_is_filled_before_it_is_published() {
    let sandbox = library(LAZY);
    sandbox.shell(&format!("{FIX} --patch n.patch -- ./load")).has(0, &["Fill steps before it is published", "free(steps_copy)"]);
    passes(&sandbox, ["take"; 2]);
}

#[test]
fn an_initialization_with_another_effect_is_not_run_twice() {
    let sandbox = library(&format!("_Atomic long made;\n{}", LAZY.replace("[1] = 1;", "[1] = 1;\n  made++;")));
    sandbox.shell(&format!("{FIX} --patch n.patch -- ./load")).has(1, &["no kind of patch fits"]);
}

#[test]
fn a_wrapper_of_an_atomic_update_returns_what_its_callers_loaded() {
    let code = "#include <stdatomic.h>
struct gate { atomic_int passed; };
static _Atomic long next;
void enter(struct gate *gate);
void enter(struct gate *gate) { atomic_fetch_add(&gate->passed, 1); }
int count(struct gate *gate) { return atomic_load(&gate->passed); }
int is_first(struct gate *gate) {
  enter(gate);
  if (count(gate) == 1) return 1;
  return 0;
}
long take(void) { return next++; }
";
    // The wrappers have no room for work, so this load makes millions of calls. Each gate must have one first thread.
    let load = "#include <pthread.h>
enum { GATES = 1 << 22 };
static struct gate { _Atomic int passed; } gates[GATES];
static _Atomic int at, firsts;
int is_first(struct gate *);
static void *walk(void *none) {
  for (int own; (own = at) < GATES; __atomic_store_n((int *)&at, own + 1, __ATOMIC_RELAXED)) firsts += is_first(&gates[own]);
  return none;
}
int main(void) {
  pthread_t other;
  pthread_create(&other, 0, walk, 0);
  walk(0);
  pthread_join(other, 0);
  return firsts != GATES;
}
";
    let sandbox = library(code);
    sandbox.write("load.c", load);
    client(&sandbox, "load", ["take"; 2]);
    sandbox.shell(&format!("{FIX} --patch n.patch -- ./load")).has(0, &["+int enter(struct gate *gate);", "if (enter(gate) == 0)"]);
    passes(&sandbox, ["take"; 2]);
}

#[test]
fn a_static_method_locks_its_object_and_not_over_a_callback() {
    let code = "#include <map>
class Desk {
public:
  static long serve(void *desk, void (*done)());
private:
  std::map<int, long> next;
};
long Desk::serve(void *desk, void (*done)()) {
  Desk *self = static_cast<Desk *>(desk);
  long own = self->next[0];
  for (volatile int turn = 0; turn < 3000; turn = turn + 1) {}
  self->next[0] = own + 1;
  done();
  self->next[1] = own;
  return own;
}
Desk *front = new Desk;
void (*hook)() = [] {};
extern \"C\" long take() { return Desk::serve(front, hook); }
";
    let sandbox = library(UNLOCKED);
    sandbox.write("n.cpp", code);
    sandbox.shell("atomfix c++ -g -O2 -pthread -fPIC -shared n.cpp -o libn.so").good();
    sandbox.shell(&format!("{FIX} --patch n.patch -- ./load")).has(0, &["(self->mutex);", "unlock();\n   done();"]);
    sandbox.shell("patch -p1 <n.patch; g++ -O2 -fPIC -shared n.cpp -o libn.so; ./load").good();
}

#[test]
fn a_given_patch_that_only_makes_the_failure_rare_is_refused() {
    let sandbox = library("static long next;\nlong take(void) {\n  long own = next; WORK next = own + 1;\n  return own;\n}\n");
    let tried = |code: &str| {
        sandbox.shell(&format!("sed 's/long own = .*/{code}/' n.c | diff -u --label a/n.c --label b/n.c n.c - >n.patch || true")).good();
        sandbox.shell(&format!("{FIX} --try n.patch -- ./load"))
    };
    tried("LOCKED(long own = next; WORK); LOCKED(next = own + 1);").has(1, &["not verified", "the patch fails"]);
    tried("LOCKED(long own = next; WORK next = own + 1);").has(0, &["n.patch: verified", "under a stress load"]);
}

#[test]
fn a_load_that_no_lock_repairs_gets_no_patch() {
    let sandbox = library(UNLOCKED);
    sandbox.shell(&format!("{FIX} --patch n.patch -- sh -c './load; exit 3'")).has(1, &["no lock made the load pass"]);
    assert_eq!(sandbox.read("n.patch"), "");
}
