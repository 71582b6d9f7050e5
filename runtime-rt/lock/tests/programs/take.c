// A mutex that a region takes keeps out those who lock it, keep it or take it, whatever its kind. It is never locked for that.
// stats: none
// options: inspect_ms=100000
#include "scopes.h"
#define ROUNDS 20000
static pthread_mutex_t plain = PTHREAD_MUTEX_INITIALIZER, recursive, robust, destroyed;
static volatile long total;
static void takes(void *mutex) {
  FRAME;
  OPEN(0, X, 1);
  TAKE(0, mutex);
  CLOSE(0, 1);
}
static void add(int round) {
  long before = total;
  if (round % 5000 == 0) doze(1);
  total = before + 1;
}
static void *adds_taking(void *mutex) {
  for (int i = 0; i < ROUNDS; i++) {
    FRAME;
    OPEN(0, X, 2);
    TAKE(0, mutex);
    add(i);
    CLOSE(0, 2);
  }
  return 0;
}
static void *adds_locking(void *mutex) {
  for (int i = 0; i < ROUNDS; i++) {
    CHECK(!pthread_mutex_lock(mutex));
    add(i);
    CHECK(!pthread_mutex_unlock(mutex));
  }
  return 0;
}
static void *adds_keeping(void *mutex) {
  for (int i = 0; i < ROUNDS; i++) {
    FRAME;
    OPEN(0, X, 3);
    CHECK(!pthread_mutex_lock(mutex));
    TAKE(0, mutex);
    CHECK(!pthread_mutex_unlock(mutex));
    add(i);
    CLOSE(0, 3);
  }
  return 0;
}
int main(void) {
  FRAME;
  pthread_mutexattr_t kind;
  CHECK(!pthread_mutexattr_init(&kind) && !pthread_mutexattr_settype(&kind, PTHREAD_MUTEX_RECURSIVE) && !pthread_mutex_init(&recursive, &kind));
  CHECK(!pthread_mutexattr_init(&kind) && !pthread_mutexattr_setrobust(&kind, PTHREAD_MUTEX_ROBUST) && !pthread_mutex_init(&robust, &kind));
  pthread_mutex_t *all[] = {&plain, &recursive, &robust};
  for (int n = 0; n < 3; n++) {
    OPEN(0, X, 1);
    TAKE(0, all[n]);
    struct rival *locking = rival(locks, all[n]), *taking = rival(takes, all[n]);
    locks(all[n]);
    CHECK(is_kept_out(locking) && is_kept_out(taking));
    CLOSE(0, 1);
    CHECK(passes(locking) && passes(taking));

    CHECK(!pthread_mutex_lock(all[n]));
    taking = rival(takes, all[n]);
    CHECK(is_kept_out(taking));
    if (all[n] == &recursive) locks(all[n]);
    CHECK(!pthread_mutex_unlock(all[n]) && passes(taking));

    total = 0;
    pthread_t threads[] = {start(adds_taking, all[n]), start(adds_taking, all[n]), start(adds_locking, all[n]), start(adds_keeping, all[n])};
    for (int t = 0; t < 4; t++) finish(threads[t]);
    CHECK(total == 4 * ROUNDS);
  }

  CHECK(!pthread_mutex_init(&destroyed, 0));
  OPEN(0, X, 1);
  TAKE(0, &destroyed);
  CHECK(!pthread_mutex_destroy(&destroyed));
  CLOSE(0, 1);
  takes(&destroyed);
  return 0;
}
