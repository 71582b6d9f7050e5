// The owner of a mutex keeps sleeping, and gives the mutex up only in a condition wait. The lock that takes the mutex steps back.
// It may do so while the taker has the lock, and that hold then ends as a timeout.
// stats: blocked>=0 timeout>=0
#include "scopes.h"
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t never = PTHREAD_COND_INITIALIZER;
static void *sleeps(void *unused) {
  struct timespec now;
  CHECK(!pthread_mutex_lock(&mutex));
  while (!steps_back(0)) usleep(30000), clock_gettime(CLOCK_REALTIME, &now), pthread_cond_timedwait(&never, &mutex, &now);
  CHECK(!pthread_mutex_unlock(&mutex));
  return unused;
}
int main(void) {
  FRAME;
  pthread_t owner = start(sleeps, 0);
  while (!steps_back(0)) OPEN(0, X, 1), TAKE(0, &mutex), CLOSE(0, 1), doze(1);
  finish(owner);
  return 0;
}
