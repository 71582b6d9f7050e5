// The holder of a mutex waits for the thread that wants to take it, first in a join and then at a semaphore. That thread goes without.
// stats: cycle=1 blocked=1
#include <semaphore.h>
#include "scopes.h"
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static sem_t done;
static void *takes(void *unused) {
  FRAME;
  OPEN(0, X, 1);
  TAKE(0, &mutex);
  CLOSE(0, 1);
  CHECK(!sem_post(&done));
  return unused;
}
int main(void) {
  CHECK(!sem_init(&done, 0, 0) && !pthread_mutex_lock(&mutex));
  finish(start(takes, 0));
  CHECK(!sem_wait(&done) && !pthread_mutex_unlock(&mutex) && !pthread_mutex_lock(&mutex));
  pthread_t second = start(takes, 0);
  CHECK(!sem_wait(&done) && !pthread_mutex_unlock(&mutex));
  finish(second);
  return 0;
}
