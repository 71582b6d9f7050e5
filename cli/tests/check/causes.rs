//! The pair that `check` names is one that separates failing from passing schedules.

use crate::check::sandbox::compiled;

/// The main thread polls for the worker, which every schedule interleaves, and then fails for another reason.
const POLLS: &str = "#include <assert.h>\n#include <pthread.h>\n#include <sched.h>\n_Atomic int asked, ready, first, second;
void *work(void *p) {\n  while (!asked) sched_yield();\n  ready = 1;\n  first = 1;\n  second = 1;\n  return p;\n}
int main(void) {\n  pthread_t t;\n  pthread_create(&t, 0, work, 0);\n  while (!ready) asked = 1, sched_yield();
  int seen = first;\n  assert(!seen || second);\n  pthread_join(t, 0);\n}\n";

#[test]
fn a_polling_loop_is_not_blamed() {
    let sandbox = compiled(POLLS);
    sandbox.shell("atomfix check ./app --until-failure >said || :; cat said; ! grep 'interleaved pair' said").has(0, &["failure: assert"]);
}

/// The waiter frees a latch as soon as its count is 0, but the worker then still locks it.
const LATCH: &str = "#include <pthread.h>\n#include <sched.h>\n#include <stdlib.h>\nstruct latch { pthread_mutex_t mutex; _Atomic int left; };\nint answer;
void *work(void *p) {\n  struct latch *latch = p;\n  answer = 42;\n  latch->left--;\n  pthread_mutex_lock(&latch->mutex);\n  pthread_mutex_unlock(&latch->mutex);\n  return 0;\n}
int main(void) {\n  struct latch *latch = calloc(1, sizeof *latch);\n  pthread_t t;\n  latch->left = 1;\n  pthread_create(&t, 0, work, latch);
  while (latch->left) sched_yield();\n  free(latch);\n  pthread_join(t, 0);\n}\n";

#[test]
fn a_use_after_free_names_the_free_and_the_use_and_is_one_bug() {
    let said = ["likely of 1 bug", "interleaved pair: t0 frees at app.c:20:3 between t1's ", "lock at app.c:1"];
    compiled(LATCH).shell("atomfix check ./app").has(1, &said);
}
