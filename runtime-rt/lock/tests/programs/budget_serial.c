// A precaution that is seldom taken, but serializes workers, pauses. A waiter soon goes on, although the lock is still held.
// stats: timeout>=2
// options: inspect_ms=100000
#include "budget.h"
static volatile int paused;
static void *works(void *unused) {
  while (is_on(0) && !__atomic_load_n(&paused, __ATOMIC_ACQUIRE)) guarded(0, 10);
  raise_flag(&paused);
  return unused;
}
static void takes_lock_1(void *unused) {
  (void)unused;
  FRAME;
  ACQUIRE(1, X, 99);
  RELEASE(1, 99);
}
int main(void) {
  FRAME;
  pthread_t workers[3];
  for (int i = 0; i < 3; i++) workers[i] = start(works, 0);
  for (int i = 0; i < 3; i++) finish(workers[i]);

  ACQUIRE(1, X, 1);
  struct rival *waiter = rival(takes_lock_1, 0);
  CHECK(passes(waiter) && pauses(1) > 0);
  RELEASE(1, 1);
  return 0;
}
