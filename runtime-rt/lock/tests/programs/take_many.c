// More mutexes than the table of takers has cells: each keeps its lockers and triers apart from its takers, and from nothing else.
// stats: none
// options: inspect_ms=100000
#include "scopes.h"
#define COUNT 8192
#define ROUNDS 8
static struct { pthread_mutex_t mutex; volatile long total; } objects[COUNT];
enum { TAKES, LOCKS, TRIES };
static void *adds(void *way) {
  for (int i = 0; i < ROUNDS * COUNT; i++) {
    FRAME;
    // Every other access is to the same object, so that threads meet.
    int n = i % 2 ? 0 : i / 2 % COUNT;
    if ((long)way == TAKES) OPEN(0, X, 1), TAKE(0, &objects[n].mutex);
    else if ((long)way == LOCKS) CHECK(!pthread_mutex_lock(&objects[n].mutex));
    else while (pthread_mutex_trylock(&objects[n].mutex)) doze(0);
    long before = objects[n].total;
    if (i % 4001 == 0) doze(1);
    objects[n].total = before + 1;
    if ((long)way == TAKES) CLOSE(0, 1);
    else CHECK(!pthread_mutex_unlock(&objects[n].mutex));
  }
  return 0;
}
static void locks_the_others(void *unused) {
  (void)unused;
  for (int n = 1; n < COUNT; n++) locks(&objects[n].mutex);
}
int main(void) {
  FRAME;
  pthread_t threads[] = {start(adds, (void *)TAKES), start(adds, (void *)TAKES), start(adds, (void *)LOCKS), start(adds, (void *)TRIES)};
  for (int t = 0; t < 4; t++) finish(threads[t]);
  long total = 0;
  for (int n = 0; n < COUNT; n++) total += objects[n].total;
  CHECK(total == 4 * ROUNDS * COUNT);

  OPEN(0, X, 2);
  TAKE(0, &objects[0].mutex);
  CHECK(passes(rival(locks_the_others, 0)));
  struct rival *locking = rival(locks, &objects[0].mutex);
  CHECK(is_kept_out(locking));
  CLOSE(0, 2);
  CHECK(passes(locking));
  return 0;
}
