// A reservation has ended, and code that the runtime does not see holds the mutex. A trylock fails without a wait.
// options: inspect_ms=100000
// stats: none
#include "scopes.h"
#include <dlfcn.h>
#include <errno.h>
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static volatile int held, tried;
static void *holds(void *unused) {
  int (*unseen_lock)(pthread_mutex_t *) = dlsym(dlopen("libc.so.6", RTLD_NOW), "pthread_mutex_lock");
  CHECK(!unseen_lock(&mutex));
  raise_flag(&held);
  await(&tried);
  CHECK(!pthread_mutex_unlock(&mutex));
  return unused;
}
int main(void) {
  FRAME;
  OPEN(0, X, 1), pthread_mutex_lock(&mutex), PIN(0), pthread_mutex_unlock(&mutex), CLOSE(0, 1);
  pthread_t owner = start(holds, 0);
  await(&held);
  CHECK(pthread_mutex_trylock(&mutex) == EBUSY);
  raise_flag(&tried);
  finish(owner);
  return 0;
}
