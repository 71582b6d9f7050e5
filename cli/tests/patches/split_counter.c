// A counter goes up under one mutex and down under another.
// patch: +static _Atomic int busy;
// not: +  pthread_mutex_lock
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t in = PTHREAD_MUTEX_INITIALIZER, out = PTHREAD_MUTEX_INITIALIZER;
static int busy;

static void *job(void *p) {
  pthread_mutex_lock(&in);
  ++busy;
  pthread_mutex_unlock(&in);
  pthread_mutex_lock(&out);
  --busy;
  pthread_mutex_unlock(&out);
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, job, 0);
  job(0);
  pthread_join(t, 0);
  assert(busy == 0);
}
