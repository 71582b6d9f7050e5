// Senders and receivers wait on one condition variable. The test has two receivers, and never makes a sender wait.
// patch: may have the same fault, in receive.
#include <pthread.h>

static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t c = PTHREAD_COND_INITIALIZER;
static int size;

static void offer(void) {
  pthread_mutex_lock(&m);
  while (size == 4)
    pthread_cond_wait(&c, &m);
  if (++size == 1)
    pthread_cond_signal(&c);
  pthread_mutex_unlock(&m);
}

static void *receive(void *p) {
  pthread_mutex_lock(&m);
  while (size == 0)
    pthread_cond_wait(&c, &m);
  if (--size == 3)
    pthread_cond_signal(&c);
  pthread_mutex_unlock(&m);
  return p;
}

int main(void) {
  pthread_t one, other;
  pthread_create(&one, 0, receive, 0);
  pthread_create(&other, 0, receive, 0);
  offer();
  offer();
  pthread_join(one, 0);
  pthread_join(other, 0);
}
