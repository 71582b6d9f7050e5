// The mutex is released between the test and the wait, so the notification can be lost.
// patch: -    pthread_mutex_unlock(&m);\n     waits++;\n-    pthread_mutex_lock(&m);
#include <pthread.h>

static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t c = PTHREAD_COND_INITIALIZER;
static int ready, waits;

static void *await(void *p) {
  pthread_mutex_lock(&m);
  while (!ready) {
    pthread_mutex_unlock(&m);
    waits++;
    pthread_mutex_lock(&m);
    pthread_cond_wait(&c, &m);
  }
  pthread_mutex_unlock(&m);
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, await, 0);
  pthread_mutex_lock(&m);
  ready = 1;
  pthread_cond_signal(&c);
  pthread_mutex_unlock(&m);
  pthread_join(t, 0);
  return waits > 1;
}
