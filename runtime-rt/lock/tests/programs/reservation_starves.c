// A loop reserves a mutex anew before each unlock, and no single reservation lasts. A waiter still gets in, by revoking one.
// stats: timeout=1
// options: inspect_ms=20
#include "scopes.h"
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
int main(void) {
  FRAME;
  pthread_mutex_lock(&mutex);
  struct rival *waiter = rival(locks, &mutex);
  while (!waiter->done) {
    OPEN(0, X, 1);
    PIN(0);
    pthread_mutex_unlock(&mutex);
    doze(1);
    pthread_mutex_lock(&mutex);
    CLOSE(0, 1);
  }
  return pthread_mutex_unlock(&mutex);
}
