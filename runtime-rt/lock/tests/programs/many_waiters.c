// Most of a crowd of waiters sleep until their turn instead of polling, and all get in. A resting thread's signal handler still locks.
// stats: none
// options: inspect_ms=100000
#include <semaphore.h>
#include <signal.h>
#include <sys/resource.h>
#include "hooks.h"
enum { MANY = 200 };
static volatile int arrived, inside, seen, total, restless;
static sem_t end;
static void handler(int number) {
  FRAME;
  ACQUIRE(1, R, 3), (void)number;
  raise_flag(&inside), await(&seen);
  RELEASE(1, 3);
}
static void *body(void *unused) {
  FRAME;
  struct rusage usage;
  __atomic_add_fetch(&arrived, 1, __ATOMIC_RELAXED);
  ACQUIRE(0, X, 2);
  int before = total;
  CHECK(!getrusage(RUSAGE_THREAD, &usage));
  restless += usage.ru_nvcsw >= 20;
  total = before + 1;
  RELEASE(0, 2);
  while (sem_wait(&end)) {}
  return unused;
}
int main(void) {
  FRAME;
  pthread_t threads[MANY];
  sem_init(&end, 0, 0);
  signal(SIGUSR1, handler);
  ACQUIRE(0, X, 1);
  for (int i = 0; i < MANY; i++) threads[i] = start(body, 0);
  while (arrived < MANY) doze(1);
  doze(200);
  RELEASE(0, 1);
  while (total < MANY) doze(1);
  CHECK(restless < MANY / 2 && is_free(0, X));
  pthread_kill(threads[MANY / 2], SIGUSR1);
  await(&inside);
  CHECK(is_held(1, X));
  raise_flag(&seen);
  for (int i = 0; i < MANY; i++) sem_post(&end);
  for (int i = 0; i < MANY; i++) finish(threads[i]);
  return 0;
}
