// Locks hoisted above a mutex are held again after a condition wait, without a cycle with the thread that signals.
// stats: none
// options: inspect_ms=100000
#include "scopes.h"
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
static volatile long turn, inside;
static void *body(void *number) {
  for (int i = 0; i < 50; i++) {
    FRAME;
    ACQUIRE(1, X | RESUMES, 1);
    ACQUIRE(0, X | RESUMES, 2);
    pthread_mutex_lock(&mutex);
    while (turn % 3 != (long)number) pthread_cond_wait(&condition, &mutex);
    CHECK(!inside++);
    turn++;
    pthread_cond_broadcast(&condition);
    pthread_mutex_unlock(&mutex);
    if (i % 10 == 0) doze(1);
    locks(&mutex);
    inside--;
    RELEASE(0, 2);
    RELEASE(1, 1);
  }
  return 0;
}
int main(void) {
  pthread_t first = start(body, (void *)1), second = start(body, (void *)2);
  body(0);
  finish(first), finish(second);
  FRAME;
  ACQUIRE(0, R | RESUMES, 3);
  pthread_mutex_lock(&mutex);
  CHECK(pthread_cond_timedwait(&condition, &mutex, &(struct timespec){0, 0}) == ETIMEDOUT && is_free(0, R) && is_held(0, X));
  RELEASE(0, 3);
  CHECK(is_free(0, X));
  return 0;
}
