// A child does not wait for the owner of a mutex that has stayed with its parent.
// stats: dead-thread=1
// options: inspect_ms=100000
#include <sys/wait.h>
#include "scopes.h"
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static volatile int has_it, may_go;
static void *owns(void *unused) {
  CHECK(!pthread_mutex_lock(&mutex));
  raise_flag(&has_it), await(&may_go);
  CHECK(!pthread_mutex_unlock(&mutex));
  return unused;
}
int main(void) {
  FRAME;
  int status;
  pthread_t owner = start(owns, 0);
  await(&has_it);
  if (!fork()) OPEN(0, X, 1), TAKE(0, &mutex), CLOSE(0, 1), exit(0);
  CHECK(wait(&status) > 0 && !status);
  raise_flag(&may_go), finish(owner);
  return 0;
}
