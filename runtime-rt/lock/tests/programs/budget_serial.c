// A precaution that is seldom taken, but serializes workers, pauses. Its waiters then go on, although it is still held.
// stats: none
// options: inspect_ms=100000
#include "budget.h"
static volatile int paused;
static void *works(void *unused) {
  while (is_on(0) && !__atomic_load_n(&paused, __ATOMIC_ACQUIRE)) guarded(0, 10);
  raise_flag(&paused);
  return unused;
}
int main(void) {
  FRAME;
  pthread_t workers[3];
  for (int i = 0; i < 3; i++) workers[i] = start(works, 0);
  for (int i = 0; i < 3; i++) finish(workers[i]);

  ACQUIRE(1, X, 1);
  CHECK(is_held(1, X));
  __atomic_store_n((unsigned char *)&__atomfix_budget[8] + 1, 1, __ATOMIC_RELAXED);
  CHECK(is_free(1, X));
  RELEASE(1, 1);
  return 0;
}
