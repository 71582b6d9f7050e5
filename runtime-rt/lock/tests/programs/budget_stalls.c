// A precaution whose holder spins for its waiter is revoked each time. After the third time it does not resume.
// stats: spinning|timeout=3
// options: inspect_ms=20:max_overhead=1000
#include "budget.h"
static volatile int held, flag;
static void *spins(void *unused) {
  FRAME;
  __atomfix_metered_acquire(LOCK(0), X, 2, frame);
  raise_flag(&held);
  while (!flag) {
  }
  __atomfix_metered_release(LOCK(0), 2, frame);
  return unused;
}
int main(void) {
  unsigned char *state = (unsigned char *)&__atomfix_budget[8];
  for (int stall = 0; stall < 3; stall++) {
    CHECK(is_on(0));
    held = flag = 0;
    pthread_t thread = start(spins, 0);
    await(&held);
    guarded(0, 0);
    flag = 1;
    finish(thread);
  }
  // Off, and not merely paused.
  CHECK(__atomic_load_n(state, __ATOMIC_RELAXED) == 2 && is_on(1));
  return 0;
}
