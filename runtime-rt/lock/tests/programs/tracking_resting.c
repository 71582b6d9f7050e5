// A pin of a thread that is blocked, and that scans for holders skip, still keeps mutex calls tracked.
// stats: none
// options: flicker=1:inspect_ms=100000
#define ONLY_PRECAUTIONS
#include "budget.h"
static pthread_mutex_t pinned = PTHREAD_MUTEX_INITIALIZER, awaited = PTHREAD_MUTEX_INITIALIZER, other = PTHREAD_MUTEX_INITIALIZER;
static volatile int waits;
static void *occupies_a_record(void *has_one) { return writes(has_one), raise_flag(has_one), pause(), NULL; }
static void *pins(void *unused) {
  FRAME;
  OPEN(2, X, 1), pthread_mutex_lock(&pinned), PIN(2);
  raise_number(&waits), locks(&awaited), pthread_mutex_unlock(&pinned);
  CHECK(is_kept_out(rival(locks, &pinned)));
  CLOSE(2, 1);
  return unused;
}
int main(void) {
  for (int i = 0, has_one; i < 16; i++) has_one = 0, start(occupies_a_record, &has_one), await(&has_one);
  pthread_mutex_lock(&awaited);
  pthread_t thread = start(pins, 0);
  await_asleep(&waits);
  for (int i = 0; i < 10; i++) locks(&other);
  pthread_mutex_unlock(&awaited), finish(thread);
  return 0;
}
