// Contended locks of all kinds, always taken in one order: no cycle is reported, however the waits overlap.
// stats: none
// options: inspect_ms=100000
#include "scopes.h"
enum { THREADS = 6, ROUNDS = 1500 };
static pthread_mutex_t outer = PTHREAD_MUTEX_INITIALIZER, inner = PTHREAD_MUTEX_INITIALIZER;
static pthread_rwlock_t rwlock = PTHREAD_RWLOCK_INITIALIZER;
static object shared;
static void *body(void *seed) {
  unsigned random = (unsigned)(uintptr_t)seed;
  for (int i = 0; i < ROUNDS; i++) {
    FRAME;
    random = random * 1103515245 + 12345;
    unsigned r = random >> 16;
    if (r & 1) ACQUIRE(0, r & 64 ? R : X, 1);
    if (r & 2) pthread_mutex_lock(&outer);
    if (r & 4) OPEN(2, R, 3), TOUCH(2, &shared, r & 128 ? R : X);
    if (r & 8) (r & 256 ? pthread_rwlock_rdlock : pthread_rwlock_wrlock)(&rwlock);
    if (r & 16) ACQUIRE(1, r & 512 ? R : X, 2);
    if (r & 32) pthread_mutex_lock(&inner);
    if (i % 50 == 0) doze(0);
    if (r & 32) pthread_mutex_unlock(&inner);
    if (r & 8) pthread_rwlock_unlock(&rwlock);
    if (r & 2) pthread_mutex_unlock(&outer);
    __atomfix_unwind(frame);
  }
  return 0;
}
int main(void) {
  pthread_t threads[THREADS];
  for (uintptr_t i = 0; i < THREADS; i++) threads[i] = start(body, (void *)i);
  for (int i = 0; i < THREADS; i++) finish(threads[i]);
  return 0;
}
