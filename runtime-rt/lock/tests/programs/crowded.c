// In a program with libraries, holders and owners that keep losing their processor are not taken for asleep: no lock steps back.
// stats: none
// options: inspect_ms=200
#include <dlfcn.h>
#include "scopes.h"
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static volatile int done;
enum { HOLDS, OWNS, TAKES, HOGS, ROLES };
static void *plays(void *role) {
  FRAME;
  while (!done) {
    if ((long)role == HOLDS) ACQUIRE(0, X, 1);
    if ((long)role == OWNS) CHECK(!pthread_mutex_lock(&mutex));
    if ((long)role == TAKES) OPEN(1, X, 1), TAKE(1, &mutex);
    for (double from = now(); now() - from < 0.006;) {
    }
    if ((long)role == HOLDS) RELEASE(0, 1);
    if ((long)role == OWNS) CHECK(!pthread_mutex_unlock(&mutex));
    if ((long)role == TAKES) CLOSE(1, 1);
  }
  return 0;
}
int main(void) {
  cpu_set_t one;
  CPU_ZERO(&one);
  CPU_SET(sched_getcpu(), &one);
  CHECK(dlopen(0, RTLD_NOW) && !sched_setaffinity(0, sizeof one, &one));
  pthread_t threads[2 * ROLES];
  for (long i = 0; i < 2 * ROLES; i++) threads[i] = start(plays, (void *)(i % ROLES));
  for (int i = 0; i < 250; i++, doze(10)) CHECK(!steps_back(0) && !steps_back(1));
  done = 1;
  for (int i = 0; i < 2 * ROLES; i++) finish(threads[i]);
  return 0;
}
