//! The best candidate for a failing schedule, without a compiler: one case for each main mechanism.

mod scene;

use model::report::FailureKind::{self, Assert, DeadlockCondition, DeadlockLock, LostWakeUp, Misuse};
use similar::TextDiff;

use self::scene::Scene;
use crate::{Code, Evidence, Observed};

/// `patch` is a whole file as a diff shows it: the first column marks the lines that the best candidate adds and removes. A schedule
/// names the lines of the file before the patch; see [`Scene::trace`]. After a `|`, it may have regions that would exclude it.
#[track_caller]
fn check(kind: FailureKind, schedule: &str, title: &str, patch: &str) {
    let patch = patch.strip_prefix('\n').expect("a first line break");
    let before: String = patch.split_inclusive('\n').filter(|line| !line.starts_with('+')).map(|line| &line[1..]).collect();
    let (scene, (schedule, regions)) =
        (Scene::of(&before), schedule.split_once(" | ").map_or((schedule, None), |(own, rest)| (own, Some(rest))));
    let constraints = Vec::from_iter(regions.map(|regions| scene.exclusive(regions)));
    let (sources, mut observed) = (scene.sources(), Observed::default());
    let code = Code::new(&scene.program, &sources, str::to_owned);
    observed.add_failing(&code, &scene.trace(schedule), 0);
    let evidence = Evidence::new(&code, &observed, kind, &[], &constraints);
    assert!(evidence.candidates_until(&|| true).0.is_empty(), "a mechanism ran after the time was over");
    let (candidates, reasons) = evidence.candidates_until(&|| false);
    let best = candidates.first().unwrap_or_else(|| panic!("no candidate: {reasons:?}"));
    let diff = TextDiff::from_lines(&before, &best.changes[0].new);
    let shown: String = diff.iter_all_changes().map(|line| format!("{}{}", line.tag(), line.value())).collect();
    assert!((best.title.as_str(), shown.as_str()) == (title, patch), "{}\n{shown}", best.title);
}

#[test]
fn a_return_that_keeps_a_mutex_gets_its_unlock() {
    check(
        DeadlockLock,
        "t1 4 5 t2 4?",
        "Unlock m before every return in start",
        "
 static pthread_mutex_t m;
 static int is_started;
 void start(void) {
   pthread_mutex_lock(&m);
   if (is_started) {
+    pthread_mutex_unlock(&m);
     return;
   }
   is_started = 1;
   pthread_mutex_unlock(&m);
 }
",
    );
}

#[test]
fn two_mutexes_get_one_order() {
    check(
        DeadlockLock,
        "t1 4 t2 10 t1 5? t2 11?",
        "Take a before b in backward",
        "
 static pthread_mutex_t a;
 static pthread_mutex_t b;
 void forward(void) {
   pthread_mutex_lock(&a);
   pthread_mutex_lock(&b);
   pthread_mutex_unlock(&b);
   pthread_mutex_unlock(&a);
 }
 void backward(void) {
+  pthread_mutex_lock(&a);
   pthread_mutex_lock(&b);
-  pthread_mutex_lock(&a);
   pthread_mutex_unlock(&a);
   pthread_mutex_unlock(&b);
 }
",
    );
}

#[test]
fn a_write_under_a_read_lock_gets_the_write_lock() {
    check(
        Assert,
        "t1 4 t2 4 5 t1 5 6 t2 6",
        "Take the write lock in add",
        "
 static pthread_rwlock_t lock;
 static int count;
 void add(void) {
-  pthread_rwlock_rdlock(&lock);
+  pthread_rwlock_wrlock(&lock);
   count++;
   pthread_rwlock_unlock(&lock);
 }
",
    );
}

#[test]
fn an_access_gets_the_mutex_that_the_others_hold() {
    check(
        Assert,
        "t1 4 t2 9 t1 5 6",
        "Hold m in reset",
        "
 static pthread_mutex_t m;
 static int count;
 void add(void) {
   pthread_mutex_lock(&m);
   count++;
   pthread_mutex_unlock(&m);
 }
 void reset(void) {
+  pthread_mutex_lock(&m);
   count = 0;
+  pthread_mutex_unlock(&m);
 }
",
    );
}

#[test]
fn a_gap_between_two_sections_is_closed() {
    check(
        Assert,
        "t1 4 5 6 t2 4 5 6 7 8 9 t1 7 8 9",
        "Keep m in add",
        "
 static pthread_mutex_t m;
 static int count;
 void add(void) {
   pthread_mutex_lock(&m);
   int seen = count;
-  pthread_mutex_unlock(&m);
-  pthread_mutex_lock(&m);
   count = seen + 1;
   pthread_mutex_unlock(&m);
 }
",
    );
}

#[test]
fn a_lone_counter_becomes_atomic() {
    check(
        Assert,
        "t1 3 t2 3",
        "Make count atomic",
        "
-static int count;
+static _Atomic int count;
 void add(void) {
   count++;
 }
",
    );
}

#[test]
fn globals_that_change_together_get_a_new_mutex() {
    check(
        Assert,
        "t1 4 t2 8 t1 5 | 4-5 8-8",
        "Protect low with a mutex",
        "
+#include <pthread.h>
 static int low;
+static pthread_mutex_t low_lock = PTHREAD_MUTEX_INITIALIZER;
 static int high;
 void set(int to) {
+  pthread_mutex_lock(&low_lock);
   low = to;
   high = to + 1;
+  pthread_mutex_unlock(&low_lock);
 }
 int width(void) {
-  return high - low;
+  pthread_mutex_lock(&low_lock);
+  int result = high - low;
+  pthread_mutex_unlock(&low_lock);
+  return result;
 }
",
    );
}

#[test]
fn a_wait_under_if_gets_a_loop() {
    check(
        Assert,
        "t1 5 6 7 t2 12 13 14 15 t3 5 6 8 9 t1 7' 8",
        "Wait in a loop in take",
        "
 static pthread_mutex_t m;
 static pthread_cond_t c;
 static int items;
 void take(void) {
   pthread_mutex_lock(&m);
-  if (items == 0)
+  while (items == 0)
     pthread_cond_wait(&c, &m);
   items--;
   pthread_mutex_unlock(&m);
 }
 void put(void) {
   pthread_mutex_lock(&m);
   items++;
   pthread_cond_signal(&c);
   pthread_mutex_unlock(&m);
 }
",
    );
}

#[test]
fn a_wait_without_a_predicate_tests_the_flag_of_its_notifier() {
    check(
        LostWakeUp,
        "t2 10 11 12 13 t1 5 6 6?",
        "Give the wait in await a predicate",
        "
 static pthread_mutex_t m;
 static pthread_cond_t c;
 static int is_done;
 void await(void) {
   pthread_mutex_lock(&m);
-  pthread_cond_wait(&c, &m);
+  while (!is_done)
+    pthread_cond_wait(&c, &m);
   pthread_mutex_unlock(&m);
 }
 void finish(void) {
   pthread_mutex_lock(&m);
   is_done = 1;
   pthread_cond_signal(&c);
   pthread_mutex_unlock(&m);
 }
",
    );
}

#[test]
fn a_store_that_a_waiter_needs_gets_a_notification() {
    check(
        DeadlockCondition,
        "t1 5 6 7 t2 11 12 13 t1 7?",
        "Notify c in finish",
        "
 static pthread_mutex_t m;
 static pthread_cond_t c;
 static int is_done;
 void await(void) {
   pthread_mutex_lock(&m);
   while (!is_done)
     pthread_cond_wait(&c, &m);
   pthread_mutex_unlock(&m);
 }
 void finish(void) {
   pthread_mutex_lock(&m);
   is_done = 1;
+  pthread_cond_broadcast(&c);
   pthread_mutex_unlock(&m);
 }
",
    );
}

#[test]
fn a_signal_that_leaves_a_waiter_becomes_a_broadcast() {
    check(
        DeadlockCondition,
        "t1 5 6 7 t2 5 6 7 t3 11 12 13 14 t1 7' 6 8 t2 7?",
        "Wake all waiters in finish",
        "
 static pthread_mutex_t m;
 static pthread_cond_t c;
 static int is_done;
 void await(void) {
   pthread_mutex_lock(&m);
   while (!is_done)
     pthread_cond_wait(&c, &m);
   pthread_mutex_unlock(&m);
 }
 void finish(void) {
   pthread_mutex_lock(&m);
   is_done = 1;
-  pthread_cond_signal(&c);
+  pthread_cond_broadcast(&c);
   pthread_mutex_unlock(&m);
 }
",
    );
}

#[test]
fn a_thread_starts_after_its_data_is_ready() {
    check(
        Assert,
        "t0 7 t1 4 t0 8",
        "Start the thread last in launch",
        "
 static pthread_t thread;
 static int size;
 void *work(void *unused) {
   return size ? unused : 0;
 }
 void launch(void) {
+  size = 8;
   pthread_create(&thread, 0, work, 0);
-  size = 8;
 }
",
    );
}

#[test]
fn a_thread_is_joined_before_its_mutex_is_destroyed() {
    check(
        Misuse,
        "t0 9 t1 4 5 t0 10 11",
        "Join the thread before the teardown in run",
        "
 static pthread_t thread;
 static pthread_mutex_t m;
 void *work(void *unused) {
   pthread_mutex_lock(&m);
   pthread_mutex_unlock(&m);
   return unused;
 }
 void run(void) {
   pthread_create(&thread, 0, work, 0);
+  pthread_join(thread, 0);
   pthread_mutex_destroy(&m);
-  pthread_join(thread, 0);
 }
",
    );
}
