// The waiter sees the flag and destroys the condition variable before it is signaled.
// patch: +  pthread_cond_signal(&c);\n   pthread_mutex_unlock(&m);
#include <pthread.h>

static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t c = PTHREAD_COND_INITIALIZER;
static int done;

static void *work(void *p) {
  pthread_mutex_lock(&m);
  done = 1;
  pthread_mutex_unlock(&m);
  pthread_cond_signal(&c);
  return p;
}

static void await(void) {
  pthread_mutex_lock(&m);
  while (!done)
    pthread_cond_wait(&c, &m);
  pthread_mutex_unlock(&m);
  pthread_cond_destroy(&c);
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, work, 0);
  await();
  pthread_join(t, 0);
}
