// drain, which never runs, holds `queue` until `busy` is 0. So `busy` must not need `queue` to go down.
// patch: busy
// patch: +static _Atomic int busy;
// not: +  pthread_mutex_lock(&queue);
#include <assert.h>
#include <pthread.h>
#include <sched.h>

static pthread_mutex_t queue = PTHREAD_MUTEX_INITIALIZER;
static volatile int busy;

void drain(void) {
  int seen = 1;
  pthread_mutex_lock(&queue);
  while (seen != 0) {
    sched_yield();
    seen = busy;
  }
  pthread_mutex_unlock(&queue);
}

static void begin(void) {
  pthread_mutex_lock(&queue);
  ++busy;
  pthread_mutex_unlock(&queue);
}

static void end(void) {
  --busy;
}

static void *job(void *p) {
  begin();
  end();
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, job, 0);
  job(0);
  pthread_join(t, 0);
  assert(busy == 0);
}
