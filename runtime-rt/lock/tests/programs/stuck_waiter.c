// A thread that waits for a lock is held up in a signal handler. Later threads stand back for it once, and not 2,000 times, which would
// outlast the time limit.
// stats: none
#include <signal.h>
#include "hooks.h"
static volatile int started, suspended, resumed;
static void suspend(int unused) {
  (void)unused;
  raise_flag(&suspended);
  await(&resumed);
}
static void *waits(void *unused) {
  FRAME;
  raise_number(&started);
  ACQUIRE(0, X, 2);
  RELEASE(0, 2);
  return unused;
}
int main(void) {
  enum { FAIR = 1 << 4 };
  FRAME;
  signal(SIGUSR1, suspend);
  ACQUIRE(0, X, 1);
  pthread_t waiter = start(waits, 0);
  while (!(__atomic_load_n((uint64_t *)LOCK(0), __ATOMIC_RELAXED) & FAIR)) doze(1);
  await_asleep(&started);
  CHECK(!pthread_kill(waiter, SIGUSR1));
  await(&suspended);
  RELEASE(0, 1);
  for (int call = 0; call < 2000; call++) ACQUIRE(0, X, 1), RELEASE(0, 1);
  raise_flag(&resumed);
  finish(waiter);
  return 0;
}
