// An atomic counter removes one failure. The mutex that the other needs removes both.
// patch: +  pthread_mutex_lock(
// not: _Atomic
#include <assert.h>
#include <pthread.h>

static int count;
static int seen[2];

static void advance(void) {
  count++;
}

static void *skip(void *p) {
  advance();
  return p;
}

static void *take(void *p) {
  seen[p != 0] = count;
  advance();
  return p;
}

static void in_two_threads(void *(*work)(void *)) {
  pthread_t t;
  count = 0;
  pthread_create(&t, 0, work, &t);
  work(0);
  pthread_join(t, 0);
}

int main(void) {
  in_two_threads(skip);
  assert(count == 2);
  in_two_threads(take);
  assert(seen[0] != seen[1]);
}
