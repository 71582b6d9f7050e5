//! `fix --patch` and `fix --try` with a stress load.

use super::loads::{UNLOCKED, client, library};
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
    sandbox.shell(&format!("{FIX} --patch n.patch --json fix.json -- ./load")).has(0, &said);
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
        .shell(&format!("{FIX} -o dist/libn.so --patch n.patch -- ./load"))
        .has(0, &["dist/libn.so: repaired", "patches for 2 of 2 bugs"]);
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
