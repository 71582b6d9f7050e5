// Two functions notify after the unlock, and only one of them runs.
// patch: Notify under the mutex in ship and withdraw
#include <pthread.h>

static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t c = PTHREAD_COND_INITIALIZER;
static int state;

static void *ship(void *p) {
  pthread_mutex_lock(&m);
  state = 1;
  pthread_mutex_unlock(&m);
  pthread_cond_signal(&c);
  return p;
}

void withdraw(void) {
  pthread_mutex_lock(&m);
  state = 2;
  pthread_mutex_unlock(&m);
  pthread_cond_broadcast(&c);
}

static void await(void) {
  pthread_mutex_lock(&m);
  while (!state)
    pthread_cond_wait(&c, &m);
  pthread_mutex_unlock(&m);
  pthread_cond_destroy(&c);
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, ship, 0);
  await();
  pthread_join(t, 0);
}
