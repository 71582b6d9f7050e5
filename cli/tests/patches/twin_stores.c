// A limit is raised in two places, and neither wakes the worker. The test runs only the first.
// patch: may have the same fault, in double_limit.
#include <pthread.h>

static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t c = PTHREAD_COND_INITIALIZER;
static int limit;

void raise_limit(int n) {
  pthread_mutex_lock(&m);
  limit = n;
  pthread_mutex_unlock(&m);
}

void double_limit(int n) {
  pthread_mutex_lock(&m);
  limit = 2 * n;
  pthread_mutex_unlock(&m);
}

static void *work(void *p) {
  pthread_mutex_lock(&m);
  while (limit == 0)
    pthread_cond_wait(&c, &m);
  pthread_mutex_unlock(&m);
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, work, 0);
  raise_limit(1);
  pthread_join(t, 0);
}
