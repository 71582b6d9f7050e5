// A thread takes a mutex all the time. Rare visitors of every kind are kept apart from it. No `trylock` fails,
// since no other thread ever locks meanwhile.
// stats: none
// options: inspect_ms=100000
#include "scopes.h"
enum { VISITS = 400, STREAK = 10000 };
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static volatile long total, done;
static void *takes(void *unused) {
  FRAME;
  while (!done) OPEN(0, X, 1), TAKE(0, &mutex), total++, total++, CLOSE(0, 1);
  return unused;
}
static void *visits(void *number) {
  FRAME;
  enum { LOCKS, TRIES, KEEPS, TAKES } way = (long)number % 4;
  OPEN(1, X, 2);
  if (way == TAKES) TAKE(1, &mutex);
  else CHECK(!(way == TRIES ? pthread_mutex_trylock(&mutex) : pthread_mutex_lock(&mutex)));
  long seen = total;
  if (way == KEEPS) PIN(1), pthread_mutex_unlock(&mutex);
  doze(0);
  CHECK(seen == total && seen % 2 == 0);
  if (way == LOCKS || way == TRIES) pthread_mutex_unlock(&mutex);
  CLOSE(1, 2);
  return 0;
}
int main(void) {
  pthread_t taker = start(takes, 0);
  for (long i = 0; i < VISITS; i++) {
    for (long from = total; total < from + 2 * STREAK;) doze(0);
    finish(start(visits, (void *)i));
  }
  done = 1;
  finish(taker);
  return 0;
}
