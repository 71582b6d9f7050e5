// Rare takes and pins keep lockers out although the tracking ends between them, also lockers that went to sleep in libc before it resumed.
// stats: none
// options: flicker=1:inspect_ms=100000
#define ONLY_PRECAUTIONS
#include "budget.h"
enum { REGIONS = 1000, LOCKERS = 3 };
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static volatile long total, done;
static void *adds(void *unused) {
  for (int i = 0; !done; i++) {
    pthread_mutex_lock(&mutex), total++;
    if (i % 16 == 0) doze(0);
    total++, pthread_mutex_unlock(&mutex);
    if (i % 16 == 8) doze(0);
  }
  return unused;
}
int main(void) {
  FRAME;
  pthread_t lockers[LOCKERS];
  for (int i = 0; i < LOCKERS; i++) lockers[i] = start(adds, 0);
  for (int i = 0; i < REGIONS; i++, doze(0)) {
    OPEN(2, X, 1);
    if (i % 2) pthread_mutex_lock(&mutex), PIN(2), pthread_mutex_unlock(&mutex);
    else TAKE(2, &mutex);
    long seen = total;
    doze(0);
    CHECK(seen == total && seen % 2 == 0);
    CLOSE(2, 1);
  }
  done = 1;
  for (int i = 0; i < LOCKERS; i++) finish(lockers[i]);
  return 0;
}
