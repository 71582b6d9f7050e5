// Two readers that take a mutex pin nothing. A critical section that meets a reservation pins its lock, whether that takes the mutex or
// keeps it between two sections. `trylock` and a timed lock never sleep for a precaution, pinned or not.
// stats: timeout>=2
// options: inspect_ms=100000
#define KNOWN_FAULTS
#include "budget.h"
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static void takes_to_read(void *unused) {
  FRAME;
  OPEN(0, R, 2), TAKE(0, &mutex), CLOSE(0, 2), (void)unused;
}
static void tries(void *is_timed) {
  struct timespec far = {.tv_sec = time(0) + 1000};
  CHECK(!(is_timed ? pthread_mutex_timedlock(&mutex, &far) : pthread_mutex_trylock(&mutex)) && !pthread_mutex_unlock(&mutex));
}
int main(void) {
  FRAME;
  for (int i = 0; i < 10; i++) {
    OPEN(0, R, 1), TAKE(0, &mutex);
    struct rival *reader = rival(takes_to_read, 0);
    doze(5);
    CLOSE(0, 1);
    CHECK(passes(reader) && !is_pinned(0));
  }
  MEET(0, (OPEN(0, R, 1), TAKE(0, &mutex)), locks, &mutex, CLOSE(0, 1));
  MEET(1, (OPEN(1, X, 1), pthread_mutex_lock(&mutex), PIN(1), pthread_mutex_unlock(&mutex)), locks, &mutex, CLOSE(1, 1));
  for (long is_timed = 0; is_timed < 2; is_timed++) {
    OPEN(0, X, 1), TAKE(0, &mutex);
    CHECK(passes(rival(tries, (void *)is_timed)));
    CLOSE(0, 1);
  }
  return 0;
}
