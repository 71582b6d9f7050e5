// A mutex that was held at a pin stays reserved until the scope closes, against every way of locking it. Others do not.
// stats: none
// options: inspect_ms=100000
#include <sys/mman.h>
#include <threads.h>
#include "scopes.h"
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER, later = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
static mtx_t standard;
static volatile int waiting, ready;
static long total;
static void tries(void *it) { CHECK(!pthread_mutex_trylock(it) && !pthread_mutex_unlock(it)); }
static void tries_standard(void *it) { CHECK(mtx_trylock(it) == thrd_success && mtx_unlock(it) == thrd_success); }
static void wakes(void *it) {
  pthread_mutex_lock(it);
  raise_flag(&waiting);
  while (!ready) pthread_cond_wait(&condition, it);
  pthread_mutex_unlock(it);
}
static void *counts(void *unused) {
  for (int i = 0; i < 10000; i++) {
    FRAME;
    OPEN(0, X, 2);
    pthread_mutex_lock(&mutex);
    PIN(0);
    long before = total;
    pthread_mutex_unlock(&mutex);
    if (i % 5000 == 0) doze(1);
    pthread_mutex_lock(&mutex);
    total = before + 1;
    CLOSE(0, 2);
    pthread_mutex_unlock(&mutex);
  }
  return unused;
}
int main(void) {
  FRAME;
  struct rival *woken = rival(wakes, &mutex);
  await(&waiting);
  pthread_mutex_lock(&mutex);
  OPEN(0, X, 1);
  PIN(0);
  ready = 1;
  pthread_cond_signal(&condition);
  pthread_mutex_lock(&later);
  PIN(1);  // no scope of this lock is open
  pthread_mutex_unlock(&mutex);
  pthread_mutex_unlock(&later);
  struct rival *locking = rival(locks, &mutex);
  locks(&mutex);
  CHECK(passes(rival(locks, &later)) && is_kept_out(locking) && is_kept_out(woken));
  CLOSE(0, 1);
  CHECK(passes(locking) && passes(woken));

  pthread_mutex_t *freed = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  CHECK(!pthread_mutex_init(freed, 0) && mtx_init(&standard, mtx_plain) == thrd_success);
  OPEN(0, X, 1);
  pthread_mutex_lock(freed), pthread_mutex_lock(&mutex), mtx_lock(&standard);
  PIN(0);
  pthread_mutex_unlock(freed), pthread_mutex_unlock(&mutex), mtx_unlock(&standard);
  CHECK(!pthread_mutex_destroy(freed) && !munmap(freed, 4096));
  struct rival *trying = rival(tries, &mutex), *other = rival(tries_standard, &standard);
  CHECK(is_kept_out(trying) && is_kept_out(other));
  CLOSE(0, 1);
  CHECK(passes(trying) && passes(other));

  pthread_t first = start(counts, 0), second = start(counts, 0);
  counts(0);
  finish(first), finish(second);
  CHECK(total == 30000);
  return 0;
}
