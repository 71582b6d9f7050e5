//! No patch of atomfix locks wrongly under an `#if` that the build does not take.

use crate::check::sandbox::{Said, compiled};

/// `add` forgets the mutex.
const PROGRAM: &str = "#include <assert.h>
#include <pthread.h>
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int count;
void add(void);
int total(void) {
  pthread_mutex_lock(&mutex);
  int seen = count;
  pthread_mutex_unlock(&mutex);
  return seen;
}
@top
static int next(int number) {
@callee
  return number * 2 + 1;
}
void add(void) {
  int seen = next(count);
@section
  count = seen;
}
static void *work(void *no) {
  add();
  return no;
}
int main(void) {
  pthread_t thread;
  pthread_create(&thread, 0, work, 0);
  work(0);
  pthread_join(thread, 0);
  assert(total() == 3);
}
";

/// `fix --patch` with these lines in the program. Its patch, if it writes one, must let the program end with these flags.
fn fixed([top, callee, section]: [&str; 3], flags: &str) -> Said {
    let sandbox = compiled(&PROGRAM.replace("@top", top).replace("@callee", callee).replace("@section", section));
    let said =
        sandbox.shell("atomfix fix ./app --patch app.patch --max-schedules 100 --timeout 250 --json out.json >&2 || :; cat out.json");
    if !sandbox.read("app.patch").is_empty() {
        sandbox.shell(&format!("patch -p1 <app.patch; atomfix cc -pthread {flags} app.c -o other; timeout 20 ./other")).good();
    }
    said
}

const REFUSED: &str = "under another `#if`";

#[test]
fn a_callee_may_take_the_mutex() {
    fixed(["#define LEVEL 0", "#if LEVEL > 2\n  total();\n#endif", ""], "").has(0, &[REFUSED]);
}

#[test]
fn a_macro_may_leave_the_section() {
    let limit = "#ifdef LIMITED\n#define LIMIT(n) if (n > 9) return\n#else\n#define LIMIT(n) (void)n\n#endif";
    fixed([limit, "", "  LIMIT(seen);"], "-DLIMITED").has(0, &["locked on a path under another `#if`"]);
}

#[test]
fn a_caller_may_hold_the_mutex_under_two_conditions() {
    let caller = "void batch(void) {\n#ifdef A\n  pthread_mutex_lock(&mutex);\n#endif\n#ifdef B\n  add();\n#endif
#ifdef A\n  pthread_mutex_unlock(&mutex);\n#endif\n}";
    fixed([caller, "", ""], "-DA -DB").has(0, &[REFUSED]);
}

#[test]
fn code_for_another_system_must_name_nothing_that_locks() {
    fixed(["", "#ifdef _WIN32\n  DWORD all = total();\n#endif", ""], "").has(0, &["does not compile here, under another `#if`"]);
}

#[test]
fn harmless_branches_cost_no_patch() {
    let callee = "#ifdef _WIN32\n  DWORD now = GetTickCount(); // no total\n#endif\n#if 0\n  total();\n#endif";
    let said = fixed(["#ifdef _WIN32\n#include <windows.h>\n#endif", callee, "#ifdef _WIN32\n  seen &= 255;\n#endif"], "");
    assert!(!said.out.contains(REFUSED), "{}", said.out);
    said.has(0, &["verified patches for 1 of 1 bug"]);
}
