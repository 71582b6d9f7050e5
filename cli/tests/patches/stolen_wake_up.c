// The producer takes its own item before the woken consumer has the mutex.
// patch: -  if (items == 0)\n+  while (items == 0)
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t c = PTHREAD_COND_INITIALIZER;
static int items;

static void *consume(void *p) {
  pthread_mutex_lock(&m);
  if (items == 0)
    pthread_cond_wait(&c, &m);
  assert(items-- > 0);
  pthread_mutex_unlock(&m);
  return p;
}

static void produce(void) {
  pthread_mutex_lock(&m);
  items++;
  pthread_cond_signal(&c);
  pthread_mutex_unlock(&m);
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, consume, 0);
  produce();
  pthread_mutex_lock(&m);
  items = 0;
  pthread_mutex_unlock(&m);
  produce();
  pthread_join(t, 0);
}
