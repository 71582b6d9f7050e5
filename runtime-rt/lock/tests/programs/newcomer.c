// A thread that comes to a paused precaution late resumes it, at a region or at the mutex that it takes. One that it knows does not.
// stats: none
#define KNOWN_FAULTS
#include "budget.h"
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static void takes(void *unused) {
  FRAME;
  OPEN(1, X, 1), TAKE(1, &mutex), CLOSE(1, 1), (void)unused;
}
static void arrives(void *known) { __atomfix_arrive(LOCK(0), known); }
// Leaves it in its fourth pause, which lasts 800 ms, when the budget has room again.
static void pause_long(int lock) {
  for (int pause = 0; pause < 4; pause++) {
    while (!is_on(lock)) usleep(1000);
    while (is_on(lock)) lock ? takes(0) : guarded(0, 0);
  }
  doze(200);
}
int main(void) {
  unsigned char known = 0;
  pause_long(0);
  CHECK(passes(rival(arrives, &known)) && is_on(0) && !known);
  while (is_on(0)) guarded(0, 0);
  arrives(&known);
  CHECK(known != is_on(0));
  pause_long(1);
  CHECK(passes(rival(locks, &mutex)) && is_on(1));
  return 0;
}
