// A critical section that waits for a reservation pins its lock if it then uses the region's data, or if the lock lists no uses. Data that
// the other thread has handed on meanwhile does not count. `trylock` and a timed lock never sleep for a precaution, pinned or not.
// stats: timeout>=2
// options: inspect_ms=100000
#define KNOWN_FAULTS
#define LISTS_USES 1
#include "budget.h"
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER, other = PTHREAD_MUTEX_INITIALIZER;
static long data[2];
static void updates(void *written) {
  pthread_mutex_lock(&mutex), __atomfix_touch(LOCK(0), written, 8, 1), pthread_mutex_unlock(&mutex);
}
static _Atomic int is_handed_on;
static void updates_later(void *written) {
  pthread_mutex_lock(&mutex);
  while (!is_handed_on) {}
  __atomfix_touch(LOCK(0), written, 8, 1), pthread_mutex_unlock(&mutex);
}
#define READ (__atomfix_metered_scope_open(LOCK(0), X, 1, frame), TAKE(0, &mutex), __atomfix_touch(LOCK(0), &data[0], 8, 0))
static void tries(void *is_timed) {
  struct timespec far = {.tv_sec = time(0) + 1000};
  CHECK(!(is_timed ? pthread_mutex_timedlock(&mutex, &far) : pthread_mutex_trylock(&mutex)) && !pthread_mutex_unlock(&mutex));
}
int main(void) {
  FRAME;
  for (int i = 0; i < 10; i++) {
    READ;
    is_handed_on = 0;
    struct rival *section = i % 2 ? rival(updates_later, &data[0]) : rival(updates, &data[1]);
    doze(5);
    CLOSE(0, 1);
    pthread_mutex_lock(&other), is_handed_on = 1, pthread_mutex_unlock(&other);
    CHECK(passes(section) && !is_pinned(0));
  }
  MEET(0, READ, updates, &data[0], CLOSE(0, 1));
  MEET(1, (OPEN(1, X, 1), pthread_mutex_lock(&mutex), PIN(1), pthread_mutex_unlock(&mutex)), locks, &mutex, CLOSE(1, 1));
  for (long is_timed = 0; is_timed < 2; is_timed++) {
    OPEN(0, X, 1), TAKE(0, &mutex);
    CHECK(passes(rival(tries, (void *)is_timed)));
    CLOSE(0, 1);
  }
  return 0;
}
