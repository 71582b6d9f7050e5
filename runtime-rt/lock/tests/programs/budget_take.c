// The owner of a mutex waits for a thread whose precaution takes it. The wait soon ends, with no inspection, and pauses the lock.
// That is no verdict on the owner: a repair still waits for it.
// stats: timeout=1
// options: inspect_ms=60000
#define KNOWN_FAULTS
#include "budget.h"
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static void takes(void *lock) {
  FRAME;
  OPEN((long)lock, X, 1);
  TAKE((long)lock, &mutex);
  CLOSE((long)lock, 1);
}
int main(void) {
  CHECK(!pthread_mutex_lock(&mutex));
  CHECK(passes(rival(takes, (void *)0)) && !is_pinned(0) && pauses(0) == 1);
  struct rival *repair = rival(takes, (void *)2);
  CHECK(is_kept_out(repair) && !pthread_mutex_unlock(&mutex) && passes(repair));
  // The hook is metered too.
  while (!pauses(1)) takes((void *)1);
  return 0;
}
