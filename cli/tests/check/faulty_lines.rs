//! A report names the line to edit.

use crate::check::sandbox::{Sandbox, compiled};

/// Two threads run `one`, on line 6, and `other`, on line 7. Each adds 1 to `n`.
fn adding(one: &str, other: &str) -> Sandbox {
    compiled(&format!(
        "#include <assert.h>\n#include <pthread.h>\n#define LOCK pthread_mutex_lock(&m)\n#define UNLOCK pthread_mutex_unlock(&m)
static pthread_mutex_t m; static _Atomic int n;
static void *one(void *p) {{ {one}; return p; }}
static void other(void) {{ {other}; }}
int main(void) {{ pthread_t t; pthread_create(&t, 0, one, 0), other(), pthread_join(t, 0); assert(n == 2); }}\n"
    ))
}

#[test]
fn the_likely_cause_is_the_access_that_the_mutex_does_not_cover() {
    let locked = "LOCK, n++, UNLOCK";
    for (one, other, cause) in [
        (
            "LOCK; int old = n; UNLOCK, LOCK, n = old + 1, UNLOCK",
            locked,
            ["likely cause: the value that t1 reads at app.c:6:", "can be stale"],
        ),
        ("int old = n; LOCK, n = old + 1, UNLOCK", locked, ["likely cause: t1 reads at app.c:6:", "without the mutex that t0 holds"]),
        ("LOCK; int old = n; UNLOCK, n = old + 1", locked, ["likely cause: t1 writes at app.c:6:", "without the mutex that t0 holds"]),
        ("LOCK, n = n + 1, UNLOCK", "n++", ["likely cause: t0 writes at app.c:7:", "without the mutex that t1 holds"]),
    ] {
        adding(one, other).shell("atomfix check ./app").has(1, &cause);
    }
}

#[test]
fn the_races_of_one_line_are_one_finding() {
    let sandbox = compiled(
        "#include <pthread.h>\nint size, seen[2];
static void *left(void *p) { seen[0] = size; return p; }
static void *right(void *p) { seen[1] = size; return p; }
int main(void) { pthread_t a, b; pthread_create(&a, 0, left, 0), pthread_create(&b, 0, right, 0);
  size = 1;
  return pthread_join(a, 0) + pthread_join(b, 0); }\n",
    );
    sandbox.test("./app --sarif out.sarif").has(0, &["; 1 data race\n", "app.c:6 also races with", "app.c:3:", "app.c:4:"]);
    assert_eq!(sandbox.read("out.sarif").matches("data race on size").count(), 1);
}

#[test]
fn a_pair_that_passing_schedules_interleave_too_can_be_the_cause() {
    let sandbox = compiled(
        "#include <assert.h>\n#include <pthread.h>\nstatic _Atomic int last; static pthread_mutex_t m; static void *owner[3];
static void *use(void *self) { last++;
  int slot = last;
  pthread_mutex_lock(&m), owner[slot] = self, pthread_mutex_unlock(&m);
  pthread_mutex_lock(&m); void *now = owner[slot]; owner[slot] = 0, pthread_mutex_unlock(&m);
  assert(now == self); return 0; }
int main(void) { pthread_t a, b; pthread_create(&a, 0, use, &a), pthread_create(&b, 0, use, &b); return pthread_join(a, 0) + pthread_join(b, 0); }\n",
    );
    sandbox.shell("atomfix check ./app").has(1, &["and atomic-read at app.c:5:"]);
}

#[test]
fn a_use_of_the_c_librarys_hidden_state_is_named_by_its_function() {
    let source = "#include <assert.h>\n#include <pthread.h>\n#include <string.h>
void *split(void *text) {
  strtok(text, \" \");
  assert(strtok(0, \" \"));
  return 0;
}
int main(void) { pthread_t t; pthread_create(&t, 0, split, strdup(\"a b\")); split(strdup(\"c d\")); pthread_join(t, 0); }\n";
    let said = compiled(source).shell("atomfix check ./app").has(1, &["'s strtok at app.c:5"]);
    assert!(!said.out.contains("atomic-update"), "{}", said.out);
}

#[test]
fn a_lost_wake_up_names_the_write_that_its_waiter_missed() {
    let sandbox = compiled(
        "#include <pthread.h>\nstatic pthread_mutex_t m; static pthread_cond_t c; static _Atomic int stops; static int turns;
static void *work(void *p) { pthread_mutex_lock(&m), turns++, pthread_mutex_unlock(&m);
  pthread_mutex_lock(&m); while (!stops && turns) pthread_cond_wait(&c, &m); pthread_mutex_unlock(&m); return p; }
int main(void) { pthread_t a, b; pthread_create(&a, 0, work, 0), pthread_create(&b, 0, work, 0);
  stops = 1;
  pthread_cond_broadcast(&c); return pthread_join(a, 0) + pthread_join(b, 0); }\n",
    );
    sandbox.shell("atomfix check ./app").has(1, &["lost-wake-up", "likely cause: t0 writes at app.c:6:", "without the mutex that"]);
}
