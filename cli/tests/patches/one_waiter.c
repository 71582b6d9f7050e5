// Two threads wait for the stop, and one is woken.
// patch: +  pthread_cond_broadcast(&c);
#include <pthread.h>

static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t c = PTHREAD_COND_INITIALIZER;
static int stop;

static void *work(void *p) {
  pthread_mutex_lock(&m);
  while (!stop)
    pthread_cond_wait(&c, &m);
  pthread_mutex_unlock(&m);
  return p;
}

int main(void) {
  pthread_t one, other;
  pthread_create(&one, 0, work, 0);
  pthread_create(&other, 0, work, 0);
  pthread_mutex_lock(&m);
  stop = 1;
  pthread_cond_signal(&c);
  pthread_mutex_unlock(&m);
  pthread_join(one, 0);
  pthread_join(other, 0);
}
