// With only precautions, a thread without holds does not show its wait for a mutex. A cycle through it ends since a precaution is not waited for long.
// stats: timeout=1
// options: inspect_ms=100000
#define ONLY_PRECAUTIONS
#include "budget.h"
static pthread_mutex_t outer = PTHREAD_MUTEX_INITIALIZER, inner = PTHREAD_MUTEX_INITIALIZER;
static volatile int has_inner, has_outer;
static void *wants_the_precaution(void *unused) {
  pthread_mutex_lock(&inner);
  raise_flag(&has_inner);
  guarded(0, 0);
  pthread_mutex_unlock(&inner);
  return unused;
}
static void *has_no_hold(void *unused) {
  pthread_mutex_lock(&outer);
  raise_flag(&has_outer);
  pthread_mutex_lock(&inner);
  pthread_mutex_unlock(&inner), pthread_mutex_unlock(&outer);
  return unused;
}
int main(void) {
  FRAME;
  __atomfix_metered_acquire(LOCK(0), X, 1, frame);
  pthread_t first = start(wants_the_precaution, 0);
  await(&has_inner);
  pthread_t second = start(has_no_hold, 0);
  await(&has_outer);
  pthread_mutex_lock(&outer), pthread_mutex_unlock(&outer);
  __atomfix_release(LOCK(0), 1, frame);
  finish(first), finish(second);
  CHECK(pauses(0) > 0);
  return 0;
}
