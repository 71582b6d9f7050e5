// Takers wait once for an owner that keeps its mutexes, and not for their copies: 6,000 waits would outlast the time limit. The owner's next
// hold keeps them out again.
// stats: blocked=6000
// options: inspect_ms=500
#include <semaphore.h>
#include "scopes.h"
#define COUNT 1000
static pthread_mutex_t mutexes[COUNT], copies[COUNT];
static sem_t frozen, reported;
static volatile int locked_again, taker_started, is_inside;
static void takes(pthread_mutex_t *mutex) {
  FRAME;
  OPEN(0, X, 1);
  TAKE(0, mutex);
  CHECK(!is_inside);
  CLOSE(0, 1);
}
static void *freezes(void *unused) {
  for (int n = 0; n < COUNT; n++) CHECK(!pthread_mutex_lock(&mutexes[n]));
  memcpy(copies, mutexes, sizeof copies);
  CHECK(!sem_post(&frozen) && !sem_wait(&reported));
  for (int n = 0; n < COUNT; n++) CHECK(!pthread_mutex_unlock(&mutexes[n]));

  CHECK(!pthread_mutex_lock(&mutexes[0]));
  is_inside = 1;
  raise_flag(&locked_again);
  await(&taker_started);
  doze(10);
  is_inside = 0;
  CHECK(!pthread_mutex_unlock(&mutexes[0]));
  return unused;
}
int main(void) {
  CHECK(!sem_init(&frozen, 0, 0) && !sem_init(&reported, 0, 0));
  pthread_t owner = start(freezes, 0);
  CHECK(!sem_wait(&frozen));
  for (int round = 0; round < 3; round++)
    for (int n = 0; n < COUNT; n++) takes(&mutexes[n]), takes(&copies[n]);
  CHECK(pthread_mutex_trylock(&mutexes[0]) == EBUSY && !sem_post(&reported));
  await(&locked_again);
  raise_flag(&taker_started);
  takes(&mutexes[0]);
  finish(owner);
  return 0;
}
