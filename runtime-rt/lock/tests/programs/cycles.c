// Cycles over every two kinds of wait end without an inspection, and each costs one hold.
// stats: cycle|program-lock=23
// options: inspect_ms=100000
#include "scopes.h"
enum kind { TYPE, OBJECT, RESERVATION, MUTEX, RWLOCK, KINDS, UPGRADE };
static enum kind kinds[2];
static object objects[2];
static pthread_mutex_t mutexes[2] = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_MUTEX_INITIALIZER};
static pthread_rwlock_t rwlock = PTHREAD_RWLOCK_INITIALIZER;
static volatile int held[2];
static void take(int n, int is_own, void *frame) {
  switch (kinds[n]) {
    case TYPE: ACQUIRE(n, X, 1); break;
    case OBJECT: TOUCH(2, &objects[n], X); break;
    case UPGRADE: TOUCH(2, objects, is_own ? R : X); break;
    case RESERVATION: pthread_mutex_lock(&mutexes[n]), PIN(3), pthread_mutex_unlock(&mutexes[n]); break;
    case MUTEX: pthread_mutex_lock(&mutexes[n]); break;
    default: (is_own ? pthread_rwlock_rdlock : pthread_rwlock_wrlock)(&rwlock);
  }
}
static void *body(void *number) {
  int mine = (int)(intptr_t)number;
  FRAME;
  OPEN(2, R, 2);
  OPEN(3, X, 3);
  take(mine, 1, frame);
  if (mine) await(&held[0]), raise_number(&held[1]);
  else raise_flag(&held[0]), await_asleep(&held[1]);
  take(1 - mine, 0, frame);
  __atomfix_unwind(frame);
  for (int n = 0; n < 2; n++) {
    if (kinds[n] == MUTEX) pthread_mutex_unlock(&mutexes[n]);
    if (kinds[n] == RWLOCK) pthread_rwlock_unlock(&rwlock);
  }
  return 0;
}
static void cycle(enum kind first, enum kind second) {
  kinds[0] = first, kinds[1] = second, held[0] = held[1] = 0;
  pthread_t other = start(body, (void *)1);
  body(0);
  finish(other);
}
static void *holds_and_locks(void *number) {
  FRAME;
  raise_number(&held[(intptr_t)number]);
  ACQUIRE(0, X, 4);
  if (!number) locks(mutexes);
  RELEASE(0, 4);
  return 0;
}
int main(void) {
  for (enum kind first = TYPE; first < KINDS; first++)
    for (enum kind second = TYPE; second < KINDS; second++)
      if (first < MUTEX || second < MUTEX) cycle(first, second);
  cycle(UPGRADE, UPGRADE);

  // The last waiter joins, and has no injected lock.
  held[0] = held[1] = 0;
  pthread_mutex_lock(mutexes);
  pthread_t holder = start(holds_and_locks, 0);
  await_asleep(&held[0]);
  pthread_t waiter = start(holds_and_locks, (void *)1);
  await_asleep(&held[1]);
  finish(waiter);
  pthread_mutex_unlock(mutexes);
  finish(holder);
  return 0;
}
