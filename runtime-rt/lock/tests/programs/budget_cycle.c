// A repair does not give way to a precaution: in a cycle, whichever thread holds it, and when a thread has no room for more holds.
// stats: cycle=2 full=1
// options: inspect_ms=100000:max_overhead=none
#include "budget.h"
static volatile int held, done;
static void *holds_the_repair(void *unused) {
  FRAME;
  ACQUIRE(2, X, 1);
  raise_flag(&held);
  ACQUIRE(0, X, 2);
  CHECK(!done);
  __atomfix_unwind(frame);
  return unused;
}
static void *holds_the_precaution(void *unused) {
  FRAME;
  ACQUIRE(0, X, 1);
  raise_flag(&held);
  ACQUIRE(2, X, 2);
  raise_flag(&done);
  __atomfix_unwind(frame);
  return unused;
}
static __attribute__((noinline)) void nest(int depth) {
  FRAME;
  ACQUIRE(depth ? 1 : 2, X, 1);
  if (depth) nest(depth - 1);
  else CHECK(is_held(2, R));
  RELEASE(depth ? 1 : 2, 1);
}
int main(void) {
  FRAME;
  ACQUIRE(2, X, 3);
  pthread_t thread = start(holds_the_precaution, 0);
  await(&held);
  ACQUIRE(0, X, 4);
  CHECK(!done);
  __atomfix_unwind(frame);
  finish(thread);

  held = done = 0;
  ACQUIRE(0, X, 3);
  thread = start(holds_the_repair, 0);
  await(&held);
  ACQUIRE(2, X, 4);
  raise_flag(&done);
  __atomfix_unwind(frame);
  finish(thread);

  // With one lock alone, callees would need no room.
  ACQUIRE(0, X, 5);
  nest(15);
  return 0;
}
